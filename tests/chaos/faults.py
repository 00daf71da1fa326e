# SPDX-License-Identifier: Apache-2.0
"""What may go wrong at any moment: each fault happens, lasts a moment, and is over when its function returns."""

import collections
import dataclasses
import random
import signal
import time
from collections.abc import Callable

MOMENT = (0.05, 0.8)  # seconds


@dataclasses.dataclass
class Fault:
    name: str  # "kill logger"
    inject: Callable[[], None]
    weight: int = 10  # how often, beside the others


def kill_and_start(part):
    part.kill()
    part.start()


def freeze_process(part, chance):
    part.process.send_signal(signal.SIGSTOP)
    time.sleep(chance.uniform(*MOMENT))
    part.process.send_signal(signal.SIGCONT)


def of_process(name, part, chance):
    return [
        Fault(f"kill {name}", lambda: kill_and_start(part), 5),
        Fault(f"pause {name}", lambda: freeze_process(part, chance)),
    ]


def of_gate(name, gate, chance):
    """What a network does between two parts."""

    def for_a_moment(begin):
        begin()
        time.sleep(chance.uniform(*MOMENT))
        gate.heal()

    def cut_in_the_middle():
        for_a_moment(lambda: gate.cut_after(**{chance.choice(("up", "down")): chance.randint(20, 3000)}))

    return [
        Fault(f"cut {name}", gate.cut),
        Fault(f"cut {name} in the middle", cut_in_the_middle),
        Fault(f"silence {name}", lambda: for_a_moment(lambda: gate.freeze(chance.choice(("up", "down"))))),
        Fault(f"slow down {name}", lambda: for_a_moment(lambda: gate.delay(0.1))),
        Fault(f"refuse {name}", lambda: for_a_moment(gate.refuse)),
    ]


def of_rabbitmq(server, chance):
    def alarm():
        server.disk_alarm(True)
        time.sleep(chance.uniform(*MOMENT))
        server.disk_alarm(False)

    def restart():
        server.kill()
        server.start()

    def freeze():
        server.freeze()
        time.sleep(chance.uniform(*MOMENT))
        server.thaw()

    return [
        Fault("fill RabbitMQ's disk", alarm, 3),
        Fault("kill RabbitMQ", restart, 1),
        Fault("pause RabbitMQ", freeze),
        Fault("close all of RabbitMQ's connections", server.close_connections),
    ]


def of_smtp(server):
    def restart():
        server.kill()
        server.start()

    return [Fault("kill SMTP", restart, 5)]


class Storm:
    """Injects faults at random, one after the other, until its time is over."""

    def __init__(self, faults: list[Fault], seed: int):
        self.faults, self.chance, self.injected = faults, random.Random(seed), collections.Counter()

    def blow(self, seconds: float):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            fault = self.chance.choices(self.faults, [fault.weight for fault in self.faults])[0]
            fault.inject()
            self.injected[fault.name] += 1
            time.sleep(self.chance.uniform(0, 0.1))

    def hits(self, *words: str):
        """How many of them touched one of these."""
        return sum(count for name, count in self.injected.items() if any(word in name for word in words))
