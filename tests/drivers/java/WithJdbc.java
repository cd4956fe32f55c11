import java.math.BigDecimal;
import java.sql.*;
import java.time.*;
import java.util.*;

/** Uses pgJDBC: DatabaseMetaData, batches, server-side statements, fetch sizes and savepoints. */
public class WithJdbc {
  static String url() {
    Map<String, String> env = System.getenv();
    return String.format("jdbc:postgresql://%s:%s/%s?user=%s&password=%s", env.get("PGHOST"),
        env.get("PGPORT"), env.get("PGDATABASE"), env.get("PGUSER"), env.get("PGPASSWORD"));
  }

  static void expect(ResultSet rows, String column, String... expected) throws SQLException {
    List<String> found = new ArrayList<>();
    while (rows.next()) found.add(rows.getString(column));
    assert found.equals(Arrays.asList(expected)) : column + ": " + found;
  }

  static void introspect(DatabaseMetaData meta) throws SQLException {
    expect(meta.getTables(null, "shop", "%", new String[] {"TABLE", "VIEW"}), "TABLE_NAME",
        "customer", "sale", "totals");
    expect(meta.getColumns(null, "shop", "sale", "%"), "TYPE_NAME",
        "bigserial", "uuid", "numeric", "timestamptz", "_text");
    expect(meta.getPrimaryKeys(null, "shop", "sale"), "PK_NAME", "sale_pkey");
    expect(meta.getImportedKeys(null, "shop", "sale"), "PKTABLE_NAME", "customer");
    expect(meta.getIndexInfo(null, "shop", "sale", false, true), "COLUMN_NAME", "id", "at");
    expect(meta.getSchemas(null, "sh%"), "TABLE_SCHEM", "shop");
    assert meta.getTypeInfo().next() && meta.getTablePrivileges(null, "shop", "sale").next();
    assert meta.getSQLKeywords().contains("vacuum") && meta.getMaxColumnNameLength() == 63;
  }

  public static void main(String[] arguments) throws SQLException {
    try (Connection db = DriverManager.getConnection(url()); Statement sql = db.createStatement()) {
      db.setAutoCommit(false);
      sql.execute("CREATE SCHEMA shop");
      db.setSchema("shop");
      sql.execute("""
          CREATE TABLE customer (id uuid PRIMARY KEY);
          CREATE TABLE sale (id bigserial PRIMARY KEY, customer uuid REFERENCES customer,
                             total numeric(9,2), at timestamptz);
          ALTER TABLE sale ADD tags text[];
          CREATE INDEX sale_time ON sale (at DESC);
          CREATE VIEW totals AS SELECT customer, sum(total) FROM sale GROUP BY 1""");
      db.commit();
      introspect(db.getMetaData());

      UUID customer = UUID.randomUUID();
      sql.execute("INSERT INTO customer VALUES ('" + customer + "')");
      OffsetDateTime at = OffsetDateTime.parse("2024-01-01T20:00:00Z");
      PreparedStatement insert = db.prepareStatement(
          "INSERT INTO sale (customer, total, at, tags) VALUES (?, ?, ?, ?)", new String[] {"id"});
      for (int n = 0; n < 3; n++) {
        insert.setObject(1, customer);
        insert.setBigDecimal(2, new BigDecimal("1.25"));
        insert.setObject(3, at);
        insert.setArray(4, db.createArrayOf("text", new String[] {"a", null}));
        insert.addBatch();
      }
      insert.executeBatch();
      expect(insert.getGeneratedKeys(), "id", "1", "2", "3");

      Savepoint before = db.setSavepoint();
      sql.execute("DELETE FROM sale");
      db.rollback(before);
      // From its fifth use on, a statement is prepared on the server and read in binary.
      PreparedStatement select = db.prepareStatement("SELECT *, at::date AS day FROM sale");
      select.setFetchSize(2);
      for (int n = 0; n < 7; n++) {
        ResultSet rows = select.executeQuery();
        assert rows.next() && rows.getObject("at", OffsetDateTime.class).isEqual(at);
        assert rows.getObject("day", LocalDate.class).equals(LocalDate.of(2024, 1, 2));
        assert rows.getMetaData().isAutoIncrement(1) && rows.getObject(2).equals(customer);
        expect(rows, "total", "1.25", "1.25");
      }
      expect(sql.executeQuery("SELECT sum FROM totals"), "sum", "3.75");
      db.commit();
    }
  }
}
