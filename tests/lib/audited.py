"""Accounts whose triggers keep an audit trail and a counter, and the check that all three agree."""
from pgclient import PgError

ACCOUNTS = 4


def schema(name):
    return f"""
    CREATE TABLE {name}.account (id int PRIMARY KEY, balance int);
    CREATE TABLE {name}.audit (account int, balance int, PRIMARY KEY (account, balance));
    CREATE TABLE {name}.counter (id int PRIMARY KEY, changes int);
    INSERT INTO {name}.account SELECT id, 0 FROM generate_series(0, {ACCOUNTS - 1}) id;
    INSERT INTO {name}.counter VALUES (0, 0);
    CREATE FUNCTION {name}.record() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
      RAISE NOTICE 'recorded';
      INSERT INTO {name}.audit VALUES (NEW.id, NEW.balance);
      UPDATE {name}.counter SET changes = changes + 1 WHERE id = 0;
      RETURN NULL;
    END $$;
    CREATE TRIGGER record AFTER UPDATE ON {name}.account FOR EACH ROW EXECUTE FUNCTION {name}.record()"""


def deposit(name, turn):
    return f"UPDATE {name}.account SET balance = balance + 1 WHERE id = {turn % ACCOUNTS}"


def until_committed(session, sql):
    while True:
        session.notices.clear()
        try:
            return session.query(sql)
        except PgError as error:
            if error.sqlstate not in ("40001", "40P01"):
                raise


def require_exact(session, name):
    """Returns the number of deposits."""
    counts = session.row(f"SELECT (SELECT sum(balance) FROM {name}.account), (SELECT count(*) FROM {name}.audit),"
                         f" (SELECT changes FROM {name}.counter)")
    assert len(set(counts)) == 1, f"deposits, audit rows and the counter differ: {counts}"
    return int(counts[0])
