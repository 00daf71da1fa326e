# SPDX-License-Identifier: Apache-2.0
"""The seven ends of the matrix, and how other tools read and write them. Each has the table `source`, and gets the
table `target`."""

import contextlib
import functools
import importlib
import os
import pathlib
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from typing import Any

from matrix_tables import Column, definition

PACKAGES = (
    "duckdb==2.0.1",
    "pyarrow==27.0.0",
    "polars==2.2.0",
    "polars-runtime-32==2.2.0",
    "connectorx==0.4.6",
    "adbc-driver-manager==1.13.0",
    "adbc-driver-postgresql==1.13.0",
    "adbc-driver-sqlite==1.13.0",
    "typing-extensions==4.16.0",
    "importlib-resources==7.1.0",
)
Readers = dict[str, Callable[[], Any]]  # each returns an Arrow table
Writers = dict[str, Callable[[Any], object]]


@functools.cache
def load_packages() -> None:
    import pypi

    for package in PACKAGES:
        folder = pypi.folder_of(package, "--no-deps", "--no-compile")
        if not folder:
            sys.exit(f"{package} could not be installed")
        sys.path.insert(0, str(folder))


def library(name: str) -> Any:
    load_packages()
    return importlib.import_module(name)


def duckdb_run(sql: str, given: Any = None, database: object = ":memory:") -> Any:
    """The statement may use the Arrow table as `given`. Returns its result as one."""
    with library("duckdb").connect(str(database)) as connection:
        connection.execute("SET autoinstall_known_extensions = false")
        if given is not None:
            connection.register("given", given)
        result = connection.sql(sql)
        return None if result is None else result.to_arrow_table()


def duckdb_types(relation: str, database: object = ":memory:") -> dict[str, str]:
    columns = duckdb_run(f"DESCRIBE FROM {relation}", database=database).to_pylist()
    return {column["column_name"]: column["column_type"] for column in columns}


def adbc_read(driver: str, uri: str, table: str) -> Any:
    with library(f"adbc_driver_{driver}.dbapi").connect(uri) as connection, connection.cursor() as cursor:
        cursor.execute(f"SELECT * FROM {table}")
        return cursor.fetch_arrow_table()


def without_extensions(rows: Any) -> Any:
    """PostgreSQL's driver wraps the text of a numeric in a type that Polars cannot write."""
    fields = [(field.name, getattr(field.type, "storage_type", field.type)) for field in rows.schema]
    return rows.cast(library("pyarrow").schema(fields))


def adbc_write(driver: str, uri: str, rows: Any) -> None:
    with library(f"adbc_driver_{driver}.dbapi").connect(uri) as connection, connection.cursor() as cursor:
        cursor.adbc_ingest("target", rows)
        connection.commit()


def connectorx_read(uri: str, table: str, **options: object) -> Any:
    return library("connectorx").read_sql(uri, f"SELECT * FROM {table}", return_type="arrow", **options)


class End:
    title = ""
    is_database = is_server = False
    needs_key = False  # in a peer's output

    def __init__(self, folder: pathlib.Path, columns: list[Column]) -> None:
        self.folder, self.columns = folder, columns

    def address(self, table: str) -> str:
        raise NotImplementedError

    def fill(self, rows: Any) -> None:
        raise NotImplementedError

    def readers(self, table: str = "source") -> Readers:
        """The first is the judge."""
        raise NotImplementedError

    def writers(self) -> Writers:
        raise NotImplementedError

    def target_types(self) -> dict[str, str]:
        """By name. Empty: it has no types."""
        return {}

    def add_key(self) -> None:
        """To a peer's output that needs one, unless it was loaded with it."""

    def sync_target(self) -> None:
        """Makes a peer's output as durable as ours."""

    def drop_target(self) -> None:
        raise NotImplementedError


class InFile(End):
    suffix = ""

    def path(self, table: str) -> pathlib.Path:
        return self.folder / f"{table}.{self.suffix}"

    def address(self, table: str) -> str:
        return f"{self.path(table)}?table={table}" if self.is_database else str(self.path(table))

    def sync_target(self) -> None:
        with self.path("target").open("rb") as written:
            os.fsync(written)

    def drop_target(self) -> None:
        for file in self.folder.glob(f"*target.{self.suffix}*"):
            file.unlink()


class Format(InFile):
    polars_name = ""

    def fill(self, rows: Any) -> None:
        duckdb_run(f"COPY given TO '{self.path('source')}'", rows)

    def readers(self, table: str = "source") -> Readers:
        return {
            "DuckDB": lambda: duckdb_run(f"FROM '{self.path(table)}'"),
            "Polars": lambda: self.polars_scan(table).collect().to_arrow(),
        }

    def writers(self) -> Writers:
        return {
            "DuckDB": lambda rows: duckdb_run(f"COPY given TO '{self.path('target')}'", rows),
            "Polars": lambda rows: self.polars_sink(library("polars").from_arrow(rows).lazy()),
        }

    def polars_scan(self, table: str = "source") -> Any:
        return getattr(library("polars"), f"scan_{self.polars_name}")(self.path(table))

    def polars_sink(self, frame: Any) -> None:
        getattr(frame, f"sink_{self.polars_name}")(self.path("target"))


class Csv(Format):
    title, suffix, polars_name = "CSV", "csv", "csv"

    def polars_scan(self, table: str = "source") -> Any:
        return library("polars").scan_csv(self.path(table), try_parse_dates=True)


class JsonLines(Format):
    title, suffix, polars_name = "JSON Lines", "jsonl", "ndjson"

    def polars_scan(self, table: str = "source") -> Any:
        """Polars infers no dates here, so its user casts them."""
        polars, frame = library("polars"), super().polars_scan(table)
        dates = [polars.col(column.name).str.to_date() for column in self.columns if column.family == "date"]
        times = [
            polars.col(column.name).str.to_datetime("%Y-%m-%d %H:%M:%S%.f")
            for column in self.columns
            if column.family == "timestamp"
        ]
        return frame.with_columns(*dates, *times)


class SparseJsonLines(JsonLines):
    """A row leaves out its NULLs."""

    title, suffix = "JSON Lines with optional fields", "ndjson"

    def fill(self, rows: Any) -> None:
        lines = duckdb_run("SELECT json_merge_patch('{}', to_json(given))::text AS line FROM given", rows)["line"]
        self.path("source").write_text("".join(f"{line}\n" for line in lines.to_pylist()))


class Parquet(Format):
    title, suffix, polars_name = "Parquet", "parquet", "parquet"

    def target_types(self) -> dict[str, str]:
        return duckdb_types(f"'{self.path('target')}'")


class Duckdb(InFile):
    title, suffix, is_database = "DuckDB", "duckdb", True

    def fill(self, rows: Any) -> None:
        duckdb_run("CREATE TABLE source AS FROM given", rows, self.path("source"))

    def readers(self, table: str = "source") -> Readers:
        return {"DuckDB": lambda: duckdb_run(f"FROM {table}", database=self.path(table))}

    def writers(self) -> Writers:
        return {"DuckDB": lambda rows: duckdb_run("CREATE TABLE target AS FROM given", rows, self.path("target"))}

    def target_types(self) -> dict[str, str]:
        return duckdb_types("target", self.path("target"))

    def add_key(self) -> None:
        duckdb_run("ALTER TABLE target ADD PRIMARY KEY (id)", database=self.path("target"))


class Loaded(End):
    """A database that has its own command to load CSV."""

    loader = ""
    is_database = True

    def load_csv(self, file: pathlib.Path, table: str = "target") -> None:
        """Only `source` gets a key, as our copies have none either."""
        raise NotImplementedError

    def definition(self, table: str, timestamp: str = "timestamp") -> str:
        text = definition(self.columns, timestamp)
        return text if table == "source" else text.replace(" PRIMARY KEY", "")

    def load_rows(self, rows: Any, table: str = "target") -> None:
        file = self.folder / "staged.csv"
        library("polars").from_arrow(rows).select(column.name for column in self.columns).write_csv(
            file, datetime_format="%Y-%m-%d %H:%M:%S%.f"
        )
        self.load_csv(file, table)
        file.unlink()

    def fill(self, rows: Any) -> None:
        self.load_rows(rows, "source")

    def writers(self) -> Writers:
        return {f"Polars + {self.loader}": self.load_rows}


class Sqlite(InFile, Loaded):
    title, suffix, loader, is_database = "SQLite", "sqlite", "`sqlite3`", True

    def fill(self, rows: Any) -> None:
        kept = ("integer", "boolean", "fraction")
        values = [
            f"{one.name}::{'text' if one.family not in kept else 'double' if one.family == 'fraction' else 'bigint'}"
            for one in self.columns
        ]
        plain = duckdb_run(f"SELECT {', '.join(values)} FROM given", rows)
        with contextlib.closing(sqlite3.connect(self.path("source"))) as connection, connection:
            connection.execute(f"CREATE TABLE source ({self.definition('source').replace('bigint', 'integer')})")
            marks = ", ".join("?" * len(self.columns))
            cells = zip(*(column.to_pylist() for column in plain.columns), strict=True)
            connection.executemany(f"INSERT INTO source VALUES ({marks})", cells)

    def readers(self, table: str = "source") -> Readers:
        """ConnectorX cannot read a column that begins with NULL."""
        texts = ", ".join(f"CAST({column.name} AS text) AS {column.name}" for column in self.columns)
        if table == "target":  # a column of ADBC's has one storage class
            return {"ADBC": lambda: adbc_read("sqlite", str(self.path(table)), f"(SELECT {texts} FROM target)")}
        return {
            "ADBC": lambda: adbc_read("sqlite", str(self.path(table)), table),
        }

    def writers(self) -> Writers:
        def without_decimals(rows: Any) -> Any:
            polars = library("polars")
            frame = polars.from_arrow(rows).with_columns(polars.col(polars.Decimal).cast(polars.Float64))
            return frame.to_arrow(compat_level=polars.CompatLevel.oldest())

        adbc: Writers = {"ADBC": lambda rows: adbc_write("sqlite", str(self.path("target")), without_decimals(rows))}
        return adbc | super().writers()

    def load_csv(self, file: pathlib.Path, table: str = "target") -> None:
        commands = [f"CREATE TABLE {table} ({self.definition(table)})", f".import --csv --skip 1 '{file}' {table}"]
        subprocess.run(["sqlite3", self.path(table), *commands], check=True)

    def add_key(self) -> None:
        subprocess.run(["sqlite3", self.path("target"), "CREATE UNIQUE INDEX by_id ON target (id)"], check=True)

    def export_csv(self, file: pathlib.Path) -> None:
        with file.open("wb") as output:
            subprocess.run(
                ["sqlite3", "-csv", "-header", self.path("source"), "SELECT * FROM source"], stdout=output, check=True
            )

    def target_types(self) -> dict[str, str]:
        with contextlib.closing(sqlite3.connect(self.path("target"))) as connection:
            return dict(connection.execute("SELECT name, type FROM pragma_table_info('target')"))


class Postgres(Loaded):
    title, loader, is_server = "PostgreSQL", "`psql \\copy`", True

    def __init__(self, folder: pathlib.Path, columns: list[Column], server: Any) -> None:
        super().__init__(folder, columns)
        self.server = server
        self.uri = f"postgresql://postgres:{library('postgresql').PASSWORD}@127.0.0.1:{server.port}/postgres"

    def address(self, table: str) -> str:
        return f"{self.uri}/{table}?sslmode=disable"

    def psql(self, *commands: str) -> list[str]:
        return ["psql", "-q", f"{self.uri}?sslmode=disable", *(f"--command={command}" for command in commands)]

    def fill(self, rows: Any) -> None:
        super().fill(rows)
        self.server.run("postgres", "VACUUM ANALYZE source")

    def readers(self, table: str = "source") -> Readers:
        uri = f"{self.uri}?sslmode=disable"
        return {
            "ADBC": lambda: without_extensions(adbc_read("postgresql", uri, table)),
            "ConnectorX": lambda: connectorx_read(uri, table),
            "ConnectorX in parts": lambda: connectorx_read(uri, table, partition_on="id", partition_num=os.cpu_count()),
        }

    def writers(self) -> Writers:
        adbc: Writers = {"ADBC": lambda rows: adbc_write("postgresql", f"{self.uri}?sslmode=disable", rows)}
        return adbc | super().writers()

    def load_csv(self, file: pathlib.Path, table: str = "target") -> None:
        create = f"CREATE TABLE {table} ({self.definition(table)})"
        subprocess.run(self.psql(create, f"\\copy {table} FROM '{file}' CSV HEADER"), check=True)

    def export_csv(self, file: pathlib.Path) -> None:
        subprocess.run(self.psql(f"\\copy source TO '{file}' CSV HEADER"), check=True)

    def add_key(self) -> None:
        self.server.run("postgres", "ALTER TABLE target ADD PRIMARY KEY (id)")

    def pipe_to_target(self) -> None:
        load = self.psql(f"CREATE TABLE target ({self.definition('target')})", "\\copy target FROM pstdin BINARY")
        with subprocess.Popen(self.psql("\\copy source TO pstdout BINARY"), stdout=subprocess.PIPE) as reader:
            subprocess.run(load, stdin=reader.stdout, check=True)

    def target_types(self) -> dict[str, str]:
        query = "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = 'target'"
        return dict(self.server.run("postgres", query))

    def drop_target(self) -> None:
        self.server.run(
            "postgres", "DROP TABLE IF EXISTS target, flexiconnect_cursors, flexiconnect_tables, flexiconnect_syncs"
        )
        self.server.run("postgres", "CHECKPOINT")


class Mariadb(Loaded):
    title, loader, is_server = "MariaDB", "`LOAD DATA`", True

    def __init__(self, folder: pathlib.Path, columns: list[Column], server: Any) -> None:
        super().__init__(folder, columns)
        self.server = server
        server.run(None, "CREATE DATABASE bench CHARSET utf8mb4")

    def address(self, table: str) -> str:
        return str(self.server.url(f"bench/{table}?sslmode=disable"))

    def readers(self, table: str = "source") -> Readers:
        uri = self.server.url("bench")
        return {
            "ConnectorX": lambda: connectorx_read(uri, table),
            "ConnectorX in parts": lambda: connectorx_read(uri, table, partition_on="id", partition_num=os.cpu_count()),
        }

    def load_csv(self, file: pathlib.Path, table: str = "target") -> None:
        """LOAD DATA takes an empty cell for 0, and `true` for no boolean."""
        converted = {
            column.name: f"nullif(@{column.name}, '')" + (" IN ('true', '1')" if column.family == "boolean" else "")
            for column in self.columns
            if column.null_share or column.family == "boolean"
        }
        names = ", ".join(f"@{one.name}" if one.name in converted else one.name for one in self.columns)
        with self.server.connect("bench", local_infile=True) as connection:
            # A key that is added later would rebuild the table.
            columns = self.definition("source" if self.needs_key else table, "datetime(6)")
            connection.query(f"CREATE TABLE {table} ({columns})")
            connection.query(
                f"LOAD DATA LOCAL INFILE '{file}' INTO TABLE {table} CHARACTER SET utf8mb4 "
                f"FIELDS TERMINATED BY ',' ENCLOSED BY '\"' ESCAPED BY '' IGNORE 1 LINES ({names}) "
                f"SET {', '.join(f'{name} = {value}' for name, value in converted.items())}"
            )

    def target_types(self) -> dict[str, str]:
        return {name: declared for name, declared, *_ in self.server.run("bench", "SHOW COLUMNS FROM target")}

    def drop_target(self) -> None:
        self.server.run(
            "bench", "DROP TABLE IF EXISTS target, flexiconnect_cursors, flexiconnect_tables, flexiconnect_syncs"
        )
