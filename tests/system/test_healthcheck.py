# SPDX-License-Identifier: Apache-2.0
"""`healthcheck` tells a process that is alive from one that is ready."""

from program import Instance, run_cli
from waiting import eventually


def test_ready_once_waits_for_the_database_and_then_ignores_its_outage(vhost, make_gate, tmp_path, request):
    gate = make_gate(("127.0.0.1", vhost.port))
    gate.stop_listening()
    server = Instance(tmp_path, settings={"FLEXI_AMQP_URL": vhost.url_through(gate)})
    server.start()
    request.addfinalizer(server.kill)
    once = {"HEALTHCHECK_READY_ONCE": tmp_path / "ready"}

    def check(*flags, **variables):
        return run_cli("healthcheck", "--url", server.url, *flags, settings=variables)

    assert check().returncode == 0
    for refused in (check(**once), check(**once), check(HEALTHCHECK_READY=1), check("--ready")):
        assert refused.returncode == 1
        assert "rabbitmq: " in refused.stderr
        assert "storage" not in refused.stderr

    gate.listen()
    eventually(lambda: check(**once).returncode == 0, "it is ready")
    unwritable = check("--ready-once", tmp_path / "absent/ready")
    assert unwritable.returncode != 0
    assert "absent/ready can't be created" in unwritable.stderr

    gate.stop_listening()
    gate.cut()
    eventually(lambda: check("--ready").returncode == 1, "it notices the outage")
    assert check(**once).returncode == 0
