import jakarta.persistence.*;
import java.time.Instant;
import java.util.*;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** Uses Hibernate: schema creation, update and validation, associations, locks and HQL. */
public class WithHibernate {
  enum Level { JUNIOR, SENIOR }

  @Entity(name = "Department")
  static class Department {
    @Id @GeneratedValue(strategy = GenerationType.UUID) UUID id;
    @Column(unique = true) String name;
    @OneToMany(mappedBy = "department", cascade = CascadeType.ALL)
    List<Employee> staff = new ArrayList<>();
  }

  @Entity(name = "Employee")
  static class Employee {
    @Id @GeneratedValue Long id;
    @Version int version;
    @ManyToOne Department department;
    @Enumerated(EnumType.STRING) Level level = Level.JUNIOR;
    int salary;
    Instant hired = Instant.parse("2020-02-29T23:00:00Z");
    String[] skills = {"sql"};
  }

  @Entity(name = "Audit")
  static class Audit {
    @Id @GeneratedValue(strategy = GenerationType.IDENTITY) Long id;
    @ManyToOne Employee employee;
  }

  static SessionFactory open(String schemaAction, Class<?>... more) {
    Configuration configuration = new Configuration()
        .setProperty("hibernate.connection.url", WithJdbc.url())
        .setProperty("hibernate.hbm2ddl.auto", schemaAction)
        .setProperty("hibernate.hbm2ddl.halt_on_error", "true")
        .addAnnotatedClass(Department.class).addAnnotatedClass(Employee.class);
    for (Class<?> entity : more) configuration.addAnnotatedClass(entity);
    return configuration.buildSessionFactory();
  }

  public static void main(String[] arguments) {
    open("create-only").close();
    open("update", Audit.class).close();
    try (SessionFactory db = open("validate", Audit.class)) {
      db.inTransaction(session -> {
        Department department = new Department();
        department.name = "Research";
        for (int salary : new int[] {10, 20, 30}) {
          Employee employee = new Employee();
          employee.department = department;
          employee.salary = salary;
          department.staff.add(employee);
        }
        session.persist(department);
        session.persist(new Audit());
      });
      db.inTransaction(session ->
          session.find(Employee.class, 1L, LockModeType.PESSIMISTIC_WRITE).level = Level.SENIOR);
      db.inTransaction(session -> {
        Employee first = session.find(Employee.class, 1L);
        assert first.version == 1 && first.skills[0].equals("sql");
        assert first.hired.equals(new Employee().hired) && first.department.staff.size() == 3;
        List<Long> running = session.createQuery(
            "select sum(e.salary) over (order by e.salary) from Employee e"
            + " where lower(e.department.name) like 're%' order by e.salary", Long.class)
            .setFirstResult(1).setMaxResults(2).list();
        assert running.equals(List.of(30L, 60L)) : running;
        assert session.createMutationQuery("delete Employee where salary > 10").executeUpdate() == 2;
      });
    }
  }
}
