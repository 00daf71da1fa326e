# SPDX-License-Identifier: Apache-2.0
"""After `copy --replace`, each row of another table still has its own parent."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from sql_databases import open_database
from test_table_flags import rows, write

CLIENTS = [("1", "Ada"), ("2", "Alan"), ("3", "Grace")]
NUMBERED_KEYS = {
    "postgres": "serial PRIMARY KEY",
    "mysql": "int AUTO_INCREMENT PRIMARY KEY",
    "sqlite": "INTEGER PRIMARY KEY",
    "duckdb": "int PRIMARY KEY DEFAULT nextval('numbers')",
}


def create_clients(db, key, name="varchar(20)"):
    db.sql(f"CREATE TABLE clients (id {key}, name {name})")
    db.sql("INSERT INTO clients VALUES (1, 'Ada'), (2, 'Alan'), (3, 'Grace')")


def create_bills(db, rule="", parent="clients"):
    db.sql(f"CREATE TABLE bills (client int, FOREIGN KEY (client) REFERENCES {parent} (id) {rule})")
    db.sql("INSERT INTO bills VALUES (2)")


def replace(folder, address, text, *flags, status=0):
    write(folder, {"clients.csv": text})
    flags = ["--replace", "--silence", "server-not-durable", *flags]
    return run_copy(folder, "clients.csv", address, *flags, status=status).said


@pytest.mark.parametrize(
    ("engine", "rule"),
    [
        ("postgres", ""),
        ("postgres", "DEFERRABLE"),
        ("mysql", ""),
        ("sqlite", "ON DELETE CASCADE"),
        pytest.param("duckdb", "", marks=pytest.mark.slow),
    ],
)
def test_a_bill_keeps_its_client(request, tmp_path, engine, rule):
    db = open_database(request, engine)
    if engine == "duckdb":
        db.sql("CREATE SEQUENCE numbers")
    create_clients(db, NUMBERED_KEYS[engine])
    create_bills(db, rule)
    for text in ("name\nGrace\nAda\nAlan\n", "id,name\n1,Ada\n,Edsger\n", "id,name\n1,Ada\n"):
        assert "nothing was replaced" in replace(tmp_path, db.address(), text, status=1)
        assert (rows(db, "clients"), rows(db, "bills")) == (CLIENTS, [("2",)])
    if engine != "duckdb":
        replace(tmp_path, db.address(), "id,name\n2,Alan Turing\n", "--strict", "--silence", "sequence-behind")
        assert (rows(db, "clients"), rows(db, "bills")) == ([("2", "Alan Turing")], [("2",)])


def test_sqlite_numbers_new_rows_after_the_others_and_ignores_old_orphans(request, tmp_path):
    db = open_database(request, "sqlite")
    create_clients(db, NUMBERED_KEYS["sqlite"])
    db.sql("CREATE TABLE bills (client REFERENCES Clients, other REFERENCES missing)")
    db.sql("INSERT INTO bills VALUES (2, 1), (99, 1), (NULL, 1)")
    replace(tmp_path, db.address(), "id,name\n,Edsger\n,Barbara\n2,Alan\n", "--strict")
    assert rows(db, "clients") == [("2", "Alan"), ("3", "Edsger"), ("4", "Barbara")]
    assert "--silence ids-reassigned" in replace(tmp_path, db.address(), "name\nAda\nAlan\n", status=1)
    assert "--silence rows-orphaned" in replace(tmp_path, db.address(), "id,name\n1,Ada\n", status=1)
    replace(tmp_path, db.address(), "id,name\n1,Ada\n", "--silence", "rows-orphaned")
    assert rows(db, "clients") == CLIENTS[:1]


def grant(db, scope):
    """Gives the address of a user with the documented privileges."""
    db.sql(f"CREATE USER {db.name} IDENTIFIED BY 'secret'; GRANT SELECT, INSERT, DELETE ON {scope} TO {db.name}")
    return db.url(login=f"{db.name}:secret")


@pytest.mark.parametrize("name", ["varchar(20)", "varchar(20) UNIQUE"])
@pytest.mark.parametrize("rule", ["", "ON DELETE CASCADE ON UPDATE CASCADE"])
@pytest.mark.extended_if(rule=[""])
def test_mysql_hides_the_referring_table(binlog_server, tmp_path, name, rule):
    db = MysqlDatabase(binlog_server)
    create_clients(db, "int PRIMARY KEY", name)
    address = grant(db, "clients")
    said = replace(tmp_path, address, "id,name\n1,Ada\n2,Alan\n", "--strict")
    assert "references" not in said, "no foreign key refers to the table yet"
    create_bills(db, rule)
    replace(tmp_path, address, "id,name\n1,Ada\n2,Alan\n3,Grace\n", "--strict")
    assert "--silence references-hidden" in replace(tmp_path, address, "id,name\n1,Ada\n", status=1)
    assert (rows(db, "clients"), rows(db, "bills")) == (CLIENTS, [("2",)])
    db.sql(f"GRANT SELECT ON bills TO {db.name}")
    assert "missing row (2)" in replace(tmp_path, address, "id,name\n1,Ada\n", status=1)
    assert "note: [references-unchecked]" in replace(tmp_path, address, "id,name\n2,Alan\n", "--strict")
    assert (rows(db, "clients"), rows(db, "bills")) == (CLIENTS[1:2], [("2",)])


def test_mysql_hides_another_database(binlog_server, tmp_path):
    db, other = MysqlDatabase(binlog_server), MysqlDatabase(binlog_server)
    create_clients(db, "int PRIMARY KEY")
    create_bills(other, parent=f"{db.name}.clients")
    assert "references-hidden" in replace(tmp_path, grant(db, f"{db.name}.*"), "id,name\n1,Ada\n", status=1)
    assert rows(db, "clients") == CLIENTS
