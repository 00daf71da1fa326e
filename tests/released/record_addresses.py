#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records what a released version makes of generated addresses.

record_addresses.py SOURCES RECORDING, where SOURCES has that version's quick build."""

import gzip
import json
import pathlib
import random
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator

ADDRESSES_PER_FAMILY = 170
RECORDER = """
#include <boost/json/serialize.hpp>
#include <iostream>
#include "address_facts.hpp"
int main() {
  flexi::tests::prepare_for_addresses(".");
  for (std::string url; std::getline(std::cin, url);) {
    try {
      std::cout << boost::json::serialize(flexi::tests::address_facts(url)) << "\\n";
    } catch (const std::exception& error) {
      std::cerr << url << ": " << error.what() << "\\n";
      std::cout << "{}\\n";
    }
  }
}
"""

# Alternatives are separated by "|".
LOGINS = "||||||me@|me:pw@|:pw@|me:@|@|m%40e:p%2fw%3A@|me:a+b!$,;=&@|mü:p w@|me:${SECRET}@|${WORD}:${file:secrets/password}@|me:$${x}@|me:p@w@|me:p#w@"
HOSTS = "|a.test|A.Test|a.test:PORT|a.test:PORT|a.test:0PORT|a.test:7|a_b.test.|localhost|192.0.2.1:PORT|[::1]|[2001:DB8::1]:PORT|b.test,a.test:PORT|a.test,,a.test|${SERVER}"
NAMES = (
    "orders|orders|Orders.new|a-b_c|%6Frders|${WORD}|a b|a%20b|a+b|größe|100%|%zz%2|a%2Fb|a%2541|a%40b|a:b|a#b|a*|[a]|a;b=c|a&b|{a}|a%3Fb|$${a}|"
    + "n" * 190
)
QUERY = "a=NAME|a=2|b|=c|token=${SECRET}|key=abc|to=a@b.test|back=https://b.test/?x=1|x=AbCdEfGh12345678|a[]=1|every=1m"
# Schemes with their ports, paths, options.
SERVERS = [
    (
        "kafka:9092|kafkas:9092|KAFKA:9092",
        "/NAME|/orders",
        "group=NAME|begin=latest|id=NAME|readers=one|compression=zstd|rdkafka.client.rack=NAME",
    ),
    (
        "redis:6379|rediss:6379|Redis:6379",
        "/NAME|/NAME/NAME|//NAME",
        "database=0|database=2|database=02|d%61tabase=3|group=NAME|field=NAME|remember=1h",
    ),
    ("nats:4222|natss:4222", "/NAME|/NAME.*|/NAME.>", "stream=ORDERS|group=NAME|begin=latest|id=NAME"),
    (
        "mqtt:1883|mqtts:8883",
        "/NAME|/NAME/#|/+/NAME|/#|//NAME/|/$share/g/NAME",
        "client_id=NAME|version=5|retain=yes|id=NAME",
    ),
    (
        "amqp:5672|amqps:5671",
        "?queue=NAME|/?queue=NAME|/%2F?exchange=NAME|//?queue=NAME|/NAME?key=NAME&exchange=e",
        "prefetch=5|key=|%71ueue=NAME",
    ),
    (
        "postgres:5432|postgresql:5432",
        "/shop/NAME|/NAME/sales.orders|/shop?changes=NAME,b|/shop/?changes=a|/shop?apply=changes",
        "cursor=id|cursor=NAME|sslmode=require|upsert=a,b|poll=1s|slot=s",
    ),
    (
        "mongodb:27017|mongodb+srv:27017",
        "/shop/NAME|/NAME/a.b|/shop?apply=changes",
        "authSource=NAME|replicaSet=rs0|tls=true|follow=no|payload=NAME",
    ),
    ("http:80|https:443", "|/|/NAME|/NAME/|//a/../NAME|/hooks/T0123456789abcdefgh/NAME", QUERY),
    ("http:443|https:80|ws:80|wss:443", "|/|/in|/NAME", QUERY),
    ("grpc:50001|grpcs:50001|rpc:5001|rpcs:5001|gorpc:5001|events:8080", "|/", ""),
    (
        "mysql:3306|postgres:5432|mongodb:27017",
        "/shop/NAME|/NAME?changes=*|/shop?changes=NAME,b*&exclude=c|/shop?apply=changes&create=yes|/shop?query=SELECT 1",
        "cursor=id|cursor=NAME|upsert=a,b|create=yes|own=no",
    ),
    ("opensearch:9200|opensearchs:9200|elasticsearch:9200", "/NAME|/orders|/a-{{ $.day }}", "apply=changes"),
    ("http:80|https:443", "/NAME#items=$.data|/a?b=NAME#every=1m|/#cursor=$.next&cursor_param=after|/{{ $.a }}", ""),
]
# Beginnings, their continuations, options.
OTHERS = [
    (
        "file:|FILE:|file:./|file:~/|file:/nonexistent/|file:///nonexistent//",
        "NAME|NAME.csv|a/../NAME.jsonl.gz|NAME/|*/NAME|a://NAME|a@NAME|-",
        "format=csv|follow=yes|id=NAME|once=no|shared=yes",
    ),
    (
        "cron:",
        "0 7 * * 1-5|*/5 * * * *|0%207%20*%20*%20*|@daily|0  7,9 * * MON",
        "zone=Europe/Berlin|zone=Europe%2FBerlin|zone=Etc/GMT+1|zone=|id=NAME",
    ),
    (
        "syslog://|otlp://",
        "|127.0.0.1|127.0.0.1:514|localhost:4318/|[::1]:514|[::]|*:5514|:4318|0.0.0.0:4318/v1/logs",
        "protocol=udp|max_connections=9",
    ),
    (
        "mail:?to=",
        "a@b.test|{email}|a%40b.test,c+d@b.test",
        "subject=NAME|template=mail|cc=c@b.test|message=see https://b.test/",
    ),
    ("${API}", "|/NAME", QUERY),
    (
        "grpc://|grpcs://|rpc://|rpcs://|gorpc://|ws://|wss://",
        "A.test|a.test:50001/|a.test:5001|[::1]:443|b.test,a.test:80|${SERVER}",
        "",
    ),
    ("log:", "", "name=NAME"),
    ("action:", "NAME", ""),
    (
        "sqlite:|sqlite:./|sqlite:/nonexistent/",
        "NAME.db?table=NAME|a.db?changes=*|a.db?apply=changes|a.db?query=SELECT 1",
        "cursor=id|create=yes|upsert=id",
    ),
    (
        "s3://lake/|s3://id:pw@lake/|s3://id:${SECRET}@Lake/",
        "?endpoint=http://a.test|NAME/?endpoint=https://a.test:9000|**/NAME.csv?endpoint=http://a.test|{{ $.a }}/?endpoint=http://a.test",
        "format=csv|region=eu-west-1|follow=yes|max_age=1m",
    ),
    ("file:", "{{ $.a }}/NAME.jsonl|NAME.avro|day={{ date($.at) }}/NAME.csv", "format=auto"),
]


def addresses() -> Iterator[str]:
    generator = random.Random(1)

    def pick(alternatives: str) -> str:
        return generator.choice(alternatives.split("|"))

    def complete(address: str, options: str) -> str:
        for _ in range(generator.choice([0, 0, 1, 1, 2, 3])):
            address += (pick("&|&|&|&&") if "?" in address else pick("?|?|?|?&")) + pick(options)
        while "NAME" in address:
            address = address.replace("NAME", pick(NAMES), 1)
        return address

    yield from ("-", "events:")
    for _ in range(ADDRESSES_PER_FAMILY):
        for schemes, paths, options in SERVERS:
            scheme, port = pick(schemes).split(":")
            yield complete(f"{scheme}://{pick(LOGINS)}{pick(HOSTS).replace('PORT', port)}{pick(paths)}", options)
        for beginnings, continuations, options in OTHERS:
            yield complete(pick(beginnings) + pick(continuations), options)


def build_recorder(sources: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """Links it with the libraries of that version's program."""
    build, recorder = sources / "build/quick", folder / "recorder"
    link = shlex.split(
        subprocess.check_output(["ninja", "-t", "commands", "-s", "flexiconnect"], cwd=build, text=True).split("&&")[1]
    )
    (folder / "recorder.cpp").write_text(RECORDER)
    includes = [f"-I{sources / 'src'}", f"-I{pathlib.Path(__file__).resolve().parent}"]
    link[link.index("-o") + 1] = str(recorder)
    link = [str(folder / "recorder.cpp") if word.endswith("main.cpp.o") else word for word in link]
    subprocess.run([*link, "-std=c++23", *includes], cwd=build, check=True)
    return recorder


def main() -> None:
    urls = sorted(set(addresses()))
    with tempfile.TemporaryDirectory() as folder:
        recorder = build_recorder(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(folder))
        lines = subprocess.check_output([recorder], input="\n".join(urls), cwd=folder, text=True).splitlines()
    rows = [
        json.dumps({"address": url, "facts": json.loads(line)}) + "\n"
        for url, line in zip(urls, lines, strict=True)
        if line != "{}"
    ]
    pathlib.Path(sys.argv[2]).write_bytes(gzip.compress("".join(rows).encode(), mtime=0))
    print(f"{len(rows)} of {len(urls)} addresses were accepted")


if __name__ == "__main__":
    main()
