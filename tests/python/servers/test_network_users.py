"""Runtimes and tools find the network that they expect."""

import re
import shlex
import shutil
import subprocess

import pytest
import quorate as q
from program_support import PYTHON, command, virtual
from socket_support import cluster, said

pytestmark = [virtual, pytest.mark.slow]


def tool(name):
    return shutil.which(name) or pytest.skip(f"this machine has no {name}")


def printed(folder, script):
    with q.Cluster(q.Server(command=f"{script}; sleep 99", cwd=folder), nodes=1, logs=str(folder)) as c:
        c.run(20)
    return said(folder)


def test_go(tmp_path):
    assert printed(tmp_path, shlex.join(command("network.go"))) == ["hello 127.1.0.1"]


def test_node(tmp_path):
    (tmp_path / "main.js").write_text("""
const net = require("net"), box = require("dgram").createSocket("udp4").bind(9);
box.on("message", (data, sender) => console.log(`${data} ${sender.address}`));
net.createServer(() => box.send("hello", 9, "n0")).listen(9, () => net.connect(9, "n0"));
""")
    assert printed(tmp_path, shlex.join([tool("node"), "main.js"])) == ["hello 127.1.0.1"]


def test_java(tmp_path):
    (tmp_path / "Main.java").write_text("""
import java.net.*;
class Main {
    public static void main(String[] arguments) throws Exception {
        var own = InetAddress.getLocalHost();
        var card = NetworkInterface.getByInetAddress(own);
        System.out.println(NetworkInterface.networkInterfaces().count() + " " + card.getName() + " "
            + card.isUp() + " " + card.getMTU() + " " + card.getHardwareAddress().length);
        var box = new DatagramSocket(9);
        new DatagramSocket().send(new DatagramPacket("hello".getBytes(), 5, own, 9));
        var got = new DatagramPacket(new byte[5], 5);
        box.receive(got);
        System.out.println(new String(got.getData()) + " " + got.getAddress().getHostAddress());
    }
}""")
    subprocess.run([tool("javac"), "Main.java"], cwd=tmp_path, check=True)
    lines = printed(tmp_path, shlex.join([tool("java"), "Main"]))
    assert lines[-2:] == ["2 eth0 true 1500 6", "hello 127.1.0.1"]


def test_the_web_server_of_python(tmp_path):
    ask = "from urllib.request import urlopen; print(urlopen('http://n0:8000').status)"
    python = shlex.join(PYTHON)
    assert printed(tmp_path, f'{python} -m http.server & sleep 2; {python} -c "{ask}"')[-1] == "200"


def test_the_resolver_fails_at_once(tmp_path):
    """It asks the node itself, which refuses."""
    code = """
import ctypes
began = time.time()
query = ctypes.CDLL("libresolv.so.2").res_query
say(query(b"missing.invalid", 1, 1, ctypes.create_string_buffer(512), 512), time.time() - began < 0.1)
"""
    with cluster(tmp_path, code, nodes=1) as c:
        c.run(1)
    assert said(tmp_path) == ["-1 True"]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("ss -nlpH -t '( sport = :7 )'", r'LISTEN .* 0.0.0.0:7 .*users:\(\("python.*",pid=PID,fd=3\)\) *'),
        ("ss -nlpH -u", r"UNCONN .* 0.0.0.0:9 .*pid=PID,.*"),
        ("lsof -Pnl -b -w -i :7", r"python\S* +PID .* TCP \*:7 \(LISTEN\)"),
        ("lsof -Pnl -S 10 -i :9", r"python\S* +PID .* UDP \*:9 *"),
        ("netstat -nltp", r"tcp .* 0.0.0.0:7 .* LISTEN +PID/python.*"),
    ],
)
def test_tools_find_the_process_of_a_port(tmp_path, line, expected):
    """Galera's state transfer calls ss and lsof so."""
    tool(line.split()[0])
    hashes = set()
    for _ in range(2):
        with cluster(tmp_path, f"s = udp(9); say(os.getpid()); os.system({line!r})", nodes=1, seed=1) as c:
            c.run(5)
            hashes.add(c.hash)
    process, *lines = said(tmp_path)
    assert re.fullmatch(expected.replace("PID", process), lines[-1]), lines
    assert "Address family" not in str(lines)  # a verdict would then blame IPv6
    assert len(hashes) == 1
