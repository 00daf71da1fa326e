# SPDX-License-Identifier: Apache-2.0
"""An application with a random schema, which writes and migrates its PostgreSQL database at random."""

import itertools

import psycopg2

LARGE = "(SELECT string_agg(md5(i::text || {n}), '') FROM generate_series(1, 300) i)"
LABEL = "(enum_range(NULL::mood))[1 + {n} % cardinality(enum_range(NULL::mood))]"
# SQL for the values of each type, as format_type() writes it; {n} is a small number.
VALUES = {
    "integer": ["{n}", "-{n}"],
    "bigint": ["{n}", "9007199254740993 + {n}"],
    "numeric(6,2)": ["{n} / 7.0", "'NaN'"],
    "numeric(10,4)": ["{n} / 7.0"],
    "numeric(14,4)": ["{n} * 100000 / 7.0"],
    "numeric": ["{n} * 1.10", "1e40 + {n}"],
    "double precision": ["{n} / 3.0::float8", "'-0'", "'Infinity'", "1e-300"],
    "real": ["{n} / 3.0"],
    "boolean": ["{n} % 2 = 0"],
    "text": ["'t' || {n}", "''", r"E'a\tb\n\\N \"ß😀'", LARGE],
    "character varying(8)": ["'v' || {n}"],
    "character varying(40)": ["md5({n}::text)"],
    "bytea": [r"'\x00ff'::bytea || int4send({n})"],
    "uuid": ["md5({n}::text)::uuid"],
    "date": ["date '2026-01-01' + {n}", "'0044-03-15 BC'"],
    "timestamp with time zone": ["to_timestamp({n} * 1000.000001)", "'infinity'"],
    "timestamp without time zone": ["to_timestamp({n} * 1000.5)"],
    "interval": ["{n} * interval '1 mon -1 day 1.5 s'"],
    "jsonb": ["jsonb_build_object('n', {n} * 1.50)", "'null'", "'\"1\"'"],
    "json": ['\'{{"b": 1,  "a": 1e2}}\'', "'[null]'", "'null'"],
    "integer[]": ["ARRAY[{n}, NULL]", "'{{}}'", "'[0:1]={{1,2}}'", "'{{{{1}},{{2}}}}'"],
    "text[]": ["ARRAY['NULL', 'a,\"' || {n}, '']"],
    "int4range": ["int4range(0, {n})"],
    "money": ["{n} * 1.25"],
    "mood": [LABEL],
    "mood[]": [f"ARRAY[{LABEL}]"],
    "amount": ["{n} + 1"],
    "pair": ["ROW({n}, 'a b')::pair"],
}
WIDER = {
    "integer": "bigint",
    "bigint": "numeric",
    "numeric(6,2)": "numeric(10,4)",
    "numeric(10,4)": "numeric(14,4)",
    "real": "double precision",
    "character varying(8)": "character varying(40)",
    "character varying(40)": "text",
    "timestamp without time zone": "timestamp with time zone",
}
TYPES = """
CREATE SCHEMA "Other side"; CREATE TYPE mood AS ENUM ('sad', 'so, so'); CREATE DOMAIN amount AS int CHECK (VALUE > 0); CREATE TYPE pair AS (n int, t text);
CREATE TABLE audit (id serial PRIMARY KEY, what text);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.audit (what) VALUES (TG_OP); RETURN NULL; END $$"""
TABLES = "SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition AND oid >= 16384 ORDER BY oid"
COLUMNS = """SELECT quote_ident(attname), format_type(atttypid, atttypmod) FROM pg_attribute
WHERE attrelid = %s::regclass AND attnum > 0 AND NOT attisdropped {} ORDER BY attnum"""


class Application:
    """Each table has the integer column `id`, which no migration drops or renames."""

    def __init__(self, connection, random):
        connection.autocommit = True
        self.cursor, self.random = connection.cursor(), random
        self.numbers, self.history = itertools.count(1), []
        self.cursor.execute(TYPES)
        for _ in range(random.randint(3, 5)):
            self.create_table()

    def rows(self, query, *values):
        self.cursor.execute(query, values or None)
        return self.cursor.fetchall()

    def attempt(self, statement, refusals):
        """Only the application's own constraints may refuse it. What a publication causes (55000, 42P10) fails the
        test."""
        try:
            self.cursor.execute(statement)
        except psycopg2.Error as error:
            is_name_conflict = "cannot create not-null constraint" in str(error)  # also 55000, since PostgreSQL 18
            if not (error.pgcode.startswith(refusals) or is_name_conflict) or error.pgcode == "42P10":
                raise
            return False
        self.history.append(statement)
        return True

    def define(self, statement):
        return self.attempt(statement, ("0A", "22", "23", "2B", "42", "54"))

    def tables(self):
        return [name for (name,) in self.rows(TABLES) if name != "audit"]

    def columns(self, table):
        return self.rows(COLUMNS.format("AND attgenerated = '' AND attidentity = '' AND attname <> 'id'"), table)

    def value(self, kind, number=None):
        return f"({self.random.choice(VALUES[kind]).format(n=number or self.random.randint(1, 40))})::{kind}"

    def column_name(self):
        return self.random.choice(["a", "b", "c", "d", "e", '"Order"', '"x ""y"""', "größe"])

    def create_table(self):
        random, number, others = self.random, next(self.numbers), self.tables()
        name = random.choice([f"t{number}", f"t{number}", f'"Other side"."T.{number}"'])
        columns = {
            self.column_name(): random.choice([*VALUES, *WIDER, "text", "mood"]) for _ in range(random.randint(1, 5))
        }
        parts = [f"{column} {kind}" for column, kind in columns.items()]
        key = random.choice(
            ["id int PRIMARY KEY", "id serial PRIMARY KEY", "id int, k uuid, PRIMARY KEY (k, id)", "id int"]
        )
        extras = [
            "twice int GENERATED ALWAYS AS (id * 2) STORED",
            "seq bigint GENERATED ALWAYS AS IDENTITY",
            "code int UNIQUE",
            "rank int UNIQUE DEFERRABLE",
        ]
        extras += [
            f"parent int REFERENCES {other} (id) ON UPDATE CASCADE ON DELETE CASCADE" for other in others[:1]
        ] * 2
        parts += [key, *random.sample(extras, random.randint(0, 2))]
        statement, members = f"CREATE TABLE {name} ({', '.join(parts)})", [name]
        form = random.choice(["plain", "plain", "partitioned", "child" if others else "plain"])
        if form == "child":
            statement += f" INHERITS ({random.choice(others)})"
        if form == "partitioned":
            statement += " PARTITION BY RANGE (id)"
            for part, bounds in enumerate(["(0) TO (20)", "(60) TO (MAXVALUE)"]):
                members.append(f"p{number}_{part}")
                statement += f"; CREATE TABLE {members[-1]} PARTITION OF {name} FOR VALUES FROM {bounds}"
        if key == "id int" or random.random() < 0.2:
            statement += "".join(f"; ALTER TABLE {member} REPLICA IDENTITY FULL" for member in members)
        if random.random() < 0.3:
            statement += (
                f"; CREATE TRIGGER audit AFTER INSERT OR DELETE ON {name} FOR EACH ROW EXECUTE FUNCTION audit()"
            )
        if not self.define(statement):
            return self.create_table()
        self.attempt(self.insert(name, 1, 19), ("22", "23"))
        self.attempt(self.insert(name, 60, random.choice([0, 70, 600])), ("22", "23"))
        return name

    def insert(self, table, first, last):
        columns = self.columns(table)
        special = {"parent": "1 + n % 19", "code": "n", "rank": "n"}
        values = [
            special[name] if name in special and kind == "integer" else self.value(kind, "n") for name, kind in columns
        ]
        return f"INSERT INTO {table} ({', '.join(['id', *dict(columns)])}) SELECT {', '.join(['n', *values])} FROM generate_series({first}, {last}) n"

    def change(self, table):
        random = self.random
        first, (column, kind) = random.randint(1, 59), random.choice(self.columns(table) or [("id", "integer")])
        some = f"WHERE id BETWEEN {first % 25} AND {first % 25 + random.choice([0, 0, 5])}"
        changes = {
            self.insert(table, first, first + random.choice([0, 3])): 30,
            f"UPDATE {table} SET {column} = {self.value(kind)} {some}": 30,
            f"UPDATE {table} SET {column} = NULL {some}": 8,
            f"UPDATE {table} SET id = id + {random.randint(1, 60)} {some}": 8,
            f"DELETE FROM {table} {some}": 8,
            f"TRUNCATE {table} CASCADE": 0.5,
        }
        return random.choices(list(changes), list(changes.values()))[0]

    def write(self, count, table=None):
        tables = self.tables()
        for _ in range(count):
            changes = [
                self.change(table if table in tables else self.random.choice(tables))
                for _ in range(self.random.choice([1, 1, 3]))
            ]
            self.attempt("; ".join(changes), ("22", "23", "428C9", "54"))

    def column_migrations(self, table):
        (column, kind), (other, _) = self.random.choices(self.columns(table) or [("a", "text")], k=2)
        name, new_kind, alter = self.column_name(), self.random.choice(list(VALUES)), f"ALTER TABLE {table}"
        return [
            f"{alter} ADD {name} {new_kind}",
            f"{alter} ADD {name} {new_kind} DEFAULT {self.value(new_kind)}",
            f"{alter} ADD {name} int; {alter} ALTER {name} SET DEFAULT 5",
            f"{alter} ADD {name} int; UPDATE {table} SET {name} = id; {alter} ALTER {name} SET NOT NULL",
            f"{alter} ADD {name} serial",
            f"{alter} RENAME {column} TO {name}",
            f"{alter} RENAME {column} TO swapped; {alter} RENAME {other} TO {column}; {alter} RENAME swapped TO {other}",
            f"{alter} ALTER {column} TYPE {WIDER.get(kind, 'text')}",
            f"{alter} ALTER {column} TYPE {kind} USING {self.value(kind, 'id::int')}",
            f"{alter} ALTER id TYPE bigint",
            f"{alter} ALTER {column} SET NOT NULL",
            f"{alter} ALTER {column} DROP NOT NULL",
            f"CREATE {self.random.choice(['', 'UNIQUE'])} INDEX ON {table} ({column})",
            *(
                []
                if kind == "uuid" or self.is_key(table, column)
                else [f"{alter} DROP {column}", f"{alter} DROP {column}; {alter} ADD {column} {kind}"]
            ),
        ]

    def is_key(self, table, column):
        return self.rows(COLUMNS.format("AND quote_ident(attname) = %s AND attnotnull"), table, column)

    def table_migrations(self, table):
        number, alter = next(self.numbers), f"ALTER TABLE {table}"
        label = self.random.choice(self.rows("SELECT quote_literal(enumlabel) FROM pg_enum ORDER BY oid"))[0]
        migrations = [
            f"ALTER TYPE mood ADD VALUE 'new {number}' BEFORE {label}",
            f"ALTER TYPE mood RENAME VALUE {label} TO 'was {number}'",
            f"VACUUM FULL {table}",
            f"{alter} ADD CHECK (id <> {number}) NOT VALID",
            f"{alter} RENAME TO t{number}",
            f"CREATE TABLE n{number} (id int PRIMARY KEY, a date); INSERT INTO n{number} VALUES (1); {alter} RENAME TO t{number}; ALTER TABLE n{number} RENAME TO {table}",
        ]
        for name, kind in self.rows(
            "SELECT quote_ident(conname), contype FROM pg_constraint WHERE conrelid = %s::regclass AND contype <> 'n' ORDER BY oid",
            table,
        ):
            migrations.append(
                f"{alter} DROP CONSTRAINT {name}"
                + (f", ADD PRIMARY KEY (id{self.random.choice(['', ', k', ', code'])})" if kind == "p" else "")
            )
        for (name,) in self.rows(
            "SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('S', 'i') AND relnamespace = 2200 ORDER BY md5(relname || %s) LIMIT 2",
            number,
        ):
            migrations.append(f"ALTER TABLE {name} RENAME TO r{number}")
        if len(self.tables()) > 3:
            migrations.append(f"DROP TABLE {table}")
        if partitions := self.rows(
            "SELECT relid::text FROM pg_partition_tree(%s) WHERE level = 1 ORDER BY relid", table
        ):
            old, low = self.random.choice(partitions)[0], self.random.choice([20, 30, 40, 50])
            bounds, identity = (
                f"FOR VALUES FROM ({low}) TO ({low + 10})",
                f"ALTER TABLE p{number} REPLICA IDENTITY FULL",
            )
            filled = self.insert(table, low, low + 5).replace(f"INTO {table}", f"INTO p{number}")
            migrations += 2 * [
                f"CREATE TABLE p{number} PARTITION OF {table} {bounds}; {identity}",
                f"CREATE TABLE p{number} (LIKE {table} INCLUDING GENERATED INCLUDING CONSTRAINTS); {identity}; {filled}; {alter} ATTACH PARTITION p{number} {bounds}",
                f"{alter} DETACH PARTITION {old}",
                f"TRUNCATE {old}",
                f"DROP TABLE {old}",
            ]
        return migrations

    def migrate(self):
        """With writes of the same table before and after it."""
        table = self.create_table() if self.random.random() < 0.1 else self.random.choice(self.tables())
        self.write(self.random.choice([0, 4]), table)
        while not self.define(self.random.choice(self.column_migrations(table) + self.table_migrations(table))):
            continue
        self.write(self.random.choice([0, 6, 6]), table)
