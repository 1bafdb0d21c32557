#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""Heartbeats, announcements and the conflict watch between two network namespaces. Needs root, ip, nft, tcpdump.

usage: network.py HANDS      (the program of tests/netns/io_driver.c)
The program has a fake clock, and all else waits for events, so a busy machine only makes this slower.
Makes its own namespaces, touches nothing else, removes them at the end. TAP on stdout.
"""
import atexit
import hashlib
import os
import re
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
from netns import add_namespaces

HANDS = os.path.abspath(sys.argv[1])
A, B = (f"svipsmoke{os.getpid()}{c}" for c in "ab")
V4, V6 = ["10.9.0.1", "10.9.0.2"], ["fd09::1", "fd09::2"]
VIP4, VIP6 = "10.9.0.50", "fd09::50"
MACS = ["02:00:00:00:09:01", "02:00:00:00:09:02"]
FOREIGN = "02:00:00:00:09:99"
MARKER = 0x88b5  # an EtherType for local experiments
PATIENCE = 30  # seconds; only ends a test that would hang
count = failed = 0


def run(*cmd, ns=None, check=True):
    cmd = (["ip", "netns", "exec", ns] if ns else []) + list(cmd)
    return subprocess.run(cmd, check=check, capture_output=True, text=True).stdout


def eventually(condition):
    """Returns whether the condition has become true."""
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        if condition():
            return True
        time.sleep(0.005)
    return bool(condition())


class Driver:
    """io_driver.c in a namespace. `text` is all that it has printed, and driver[name] is one of its counters."""

    def __init__(self, ns, *args):
        self.p = subprocess.Popen(["ip", "netns", "exec", ns, HANDS, *map(str, args)], text=True, bufsize=1,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        atexit.register(self.p.kill)
        self.text, self.counters = "", {}
        self.run(0)

    def __getitem__(self, name):
        return self.counters[name]

    def __str__(self):
        return f"{self.text}{self.counters}"

    def run(self, ms):
        self.p.stdin.write(f"{ms}\n")
        for line in self.p.stdout:
            if line.startswith("now="):
                self.counters = {k: int(v) for k, v in (word.split("=") for word in line.split())}
                return self
            self.text += line
        raise AssertionError(f"the driver has ended: {self.text}")

    def end(self):
        self.text += self.p.communicate(timeout=PATIENCE)[0]
        assert self.p.returncode == 0, self.text
        return self

    def bursts(self):
        """(ms, frames) of each turn of the loop that has sent something."""
        return [(int(ms), int(n)) for ms, n in re.findall(r"(?m)^(\d+) sends (\d+)$", self.text)]


def verdict(name, good, seen=""):
    global count, failed
    count += 1
    failed += not good
    print(f"{'ok' if good else 'not ok'} {count} - {name}")
    for line in str(seen).strip().splitlines()[-12:]:
        print("#  ", line)
    sys.stdout.flush()


def set_up():
    add_namespaces(A, B)
    for ns in (A, B):
        run("ip", "link", "set", "lo", "up", ns=ns)
    link_up()


def link_up():
    run("ip", "link", "add", "va", "address", MACS[0], "netns", A, "type", "veth",
        "peer", "vb", "address", MACS[1], "netns", B)
    for i, ns in enumerate((A, B)):
        dev = "va" if i == 0 else "vb"
        run("ip", "addr", "add", V4[i] + "/24", "dev", dev, ns=ns)
        run("ip", "addr", "add", V6[i] + "/64", "dev", dev, "nodad", ns=ns)
        run("ip", "link", "set", dev, "up", ns=ns)
    wait_for_link()


def wait_for_link():
    """IPv6 multicast has no route until the kernel has seen the carrier."""
    assert eventually(lambda: all("ff00::/8" in run("ip", "-6", "route", "show", "table", "local", "dev", dev, ns=ns)
                                  for ns, dev in ((A, "va"), (B, "vb"))))


def beating(nodes, group, unicast, keys=(1, 1), ttl=(255, 255)):
    return [Driver(ns, "beat", keys[i], group, unicast, ttl[i], i, *nodes) for i, ns in enumerate((A, B))]


def beat_until(both, condition):
    """Lets both send heartbeats until the condition holds for them."""
    return eventually(lambda: condition(*[d.run(100) for d in both]))


def beat(nodes, group, unicast, **how):
    """Lets both send ten heartbeats, and receive all that the other has sent. Returns the ended drivers."""
    a, b = beating(nodes, group, unicast, **how)
    a.run(1050)
    b.run(1050)
    eventually(lambda: a.run(0)["received"] >= b["sent"] and b.run(0)["received"] >= a["sent"])
    return a.end(), b.end()


class Capture:
    """tcpdump on one side: (time, line) of each frame."""

    def __init__(self, ns, dev, what):
        self.out = tempfile.TemporaryFile("w+")  # a pipe that nobody reads would hold it up
        self.p = subprocess.Popen(["ip", "netns", "exec", ns, "tcpdump", "-i", dev, "-n", "-e", "-tt", "-v",
                                   "-s", "300", "-B", "8192", "--immediate-mode", "-l", f"({what}) or ether proto {MARKER}"],
                                  stdout=self.out, stderr=subprocess.PIPE, text=True)
        assert any("listening on" in line for line in self.p.stderr)

    def lines(self):
        """Ends the capture. A last frame from the other side shows when tcpdump has printed all before it."""
        marker = bytes.fromhex(f"ffffffffffff{MACS[0].replace(':', '')}{MARKER:04x}") + bytes(46)
        run(sys.executable, "-c", f"import socket; socket.socket(socket.AF_PACKET, socket.SOCK_RAW).sendto({marker!r}, ('va', 0))", ns=A)
        assert eventually(lambda: b"(0x%04x)" % MARKER in os.pread(self.out.fileno(), 1 << 24, 0))
        self.p.terminate()
        self.p.communicate()
        self.out.seek(0)
        out = []
        for line in self.out.read().splitlines():
            if re.match(r"\d+\.\d+ ", line):
                out.append(line)
            elif out:
                out[-1] += line
        return [(float(l.split()[0]), l) for l in out if f"(0x{MARKER:04x})" not in l]


def heartbeats():
    for name, nodes, group in (("IPv4", V4, "239.83.86.80"), ("IPv6", V6, "ff02::5356")):
        for how, g, u in (("multicast", group, "off"), ("unicast", "off", "unicast"), ("both", group, "unicast")):
            both = beat(nodes, g, u)
            want = 20 if how == "both" else 10
            verdict(f"{name} {how}: both hear each other, and not themselves",
                    all(d["accepted"] == d["received"] == want and d["send_errors"] == 0 for d in both), [d.counters for d in both])
    a, b = beat(V4, "239.83.86.80", "unicast", keys=(1, 2))
    verdict("another key: nothing is accepted, the node is unknown",
            all(d["accepted"] == 0 and d["bad-tag"] == 20 for d in (a, b)) and "unknown 02" in a.text and "unknown 01" in b.text, a)


def ttl():
    for name, nodes, group, rule in (("IPv4", V4, "239.83.86.80", "ip ttl set 254"),
                                     ("IPv6", V6, "ff02::5356", "ip6 hoplimit set 254")):
        run("nft", f"table inet t {{ chain c {{ type filter hook output priority 0; udp dport 27000 {rule}; }}; }}", ns=A)
        a, b = beat(nodes, group, "unicast")
        verdict(f"{name}: a TTL of 254 is refused, 255 taken", b["accepted"] == 0 and b["low-ttl"] == 20 and a["accepted"] == 20, b)
        a, b = beat(nodes, group, "unicast", ttl=(255, 254))
        verdict(f"{name}: and taken where ttl-min allows it", b["accepted"] == 20, b.counters)
        run("nft", "flush", "ruleset", ns=A)


def source():
    run("ip", "addr", "flush", "dev", "va", ns=A)
    for a in (VIP4 + "/24", V4[0] + "/24"):
        run("ip", "addr", "add", a, "dev", "va", ns=A)
    for a in (V6[0] + "/64", VIP6 + "/64"):
        run("ip", "addr", "add", a, "dev", "va", "nodad", ns=A)
    plain = run("ip", "route", "get", V4[1], ns=A) + run("ip", "route", "get", V6[1], ns=A)
    cap = Capture(B, "vb", "udp port 27000 and ether src " + MACS[0])
    beat(V4, "239.83.86.80", "unicast")
    beat(V6, "ff02::5356", "unicast")
    lines = [l for _, l in cap.lines()]
    own = [l for l in lines if f"{V4[0]}.27000 >" in l or f"{V6[0]}.27000 >" in l]
    verdict("the VIP is never the source, though routes prefer it",
            len(lines) >= 8 and own == lines and f"src {VIP4}" in plain and f"src {VIP6}" in plain,
            plain + "\n".join(lines[:1] + lines[-1:]))
    verdict("network control: CS6 in both families",
            any("tos 0xc0" in l for l in lines) and any("class 0xc0" in l for l in lines))
    for a in (VIP4 + "/24",):
        run("ip", "addr", "del", a, "dev", "va", ns=A)
    run("ip", "addr", "del", VIP6 + "/64", "dev", "va", ns=A)
    run("ip", "addr", "replace", V4[0] + "/24", "dev", "va", ns=A)


def link_trouble():
    both = beating(V4, "239.83.86.80", "unicast")
    beat_until(both, lambda *ds: all(d["accepted"] > 0 for d in ds))
    run("ip", "link", "del", "va", ns=A)
    counted = beat_until(both, lambda *ds: all(d["send_errors"] > 0 for d in ds))
    link_up()
    before = [d["accepted"] for d in both]
    healed = beat_until(both, lambda *ds: all(d["accepted"] > n + 4 and d.text.count("joined") >= 2 for d, n in zip(ds, before)))
    verdict("interface deleted and made again: errors are counted, then both groups are joined anew", counted and healed,
            "\n".join(l for l in both[0].text.splitlines() if "heard" not in l))
    for d in both:
        d.end()
    verdict("multicast after that", all(d["accepted"] == 10 for d in beat(V4, "239.83.86.80", "off")))


def flood():
    """3,000 datagrams in each tenth of a second."""
    start = b"SVIP\1\0\0\0" + hashlib.blake2b(b"smoke", digest_size=8).digest()
    code = ("import socket,os,sys\ns=socket.socket(socket.AF_INET,socket.SOCK_DGRAM)\n"
            "s.setsockopt(socket.IPPROTO_IP,socket.IP_TTL,255)\n"
            "for line in sys.stdin:\n for n in range(int(line),int(line)+30):\n"
            f"  b=bytearray(([{start!r},{start[:9]!r},b''][n%3])+os.urandom(n%1300))\n"
            "  if n%3==0: b[5]=n//3%256\n"
            "  s.sendto(b,('10.9.0.1',27000))\n"
            " print(flush=True)\n")
    a, b = beating(V4, "off", "unicast")
    with subprocess.Popen(["ip", "netns", "exec", B, sys.executable, "-c", code], text=True, bufsize=1,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as sender:
        for ms in range(1550):
            print(30 * ms, file=sender.stdin)
            sender.stdout.readline()
            b.run(1)
            a.run(1)
    eventually(lambda: a.run(1)["accepted"] >= 15)
    refused = a.end()["received"] - a["accepted"]
    b.end()
    verdict("a flood of garbage is refused, heartbeats are still heard, the log stays short",
            refused > 1000 and a["accepted"] == 15 and a.text.count("refused:") <= 8, f"{refused} refused\n{a.counters}")


def neighbours(ns):
    text = run("ip", "neigh", "show", ns=ns)
    return {l.split()[0]: l.split()[4] for l in text.splitlines() if "lladdr" in l}


def forget_neighbours():
    """A knows nobody any more, so nobody is asked but told; nor does B, so that it doesn't ask A whether it is still there."""
    for ns, dev in ((B, "vb"), (A, "va")):
        for family in ("-4", "-6"):
            run("ip", family, "neigh", "flush", "dev", dev, "nud", "all", ns=ns, check=False)
    for line in run("ip", "neigh", "show", "dev", "va", "nud", "permanent", ns=A).splitlines():
        run("ip", "neigh", "del", line.split()[0], "dev", "va", ns=A)


def announcements():
    forget_neighbours()
    for vip in (VIP4, VIP6):
        run("ip", "neigh", "replace", vip, "lladdr", FOREIGN, "dev", "vb", "nud", "reachable", ns=B)
    d, frames = announce(2500, VIP4, VIP6)
    frames = [(t, l) for t, l in frames if VIP4 in l or VIP6 in l]
    verdict("neighbour tables of the other side are put right at once",
            all(neighbours(B).get(v) == MACS[0] for v in (VIP4, VIP6)), neighbours(B))
    kinds = ["request" if "Request who-has" in l else "reply" if "Reply" in l else "na" for _, l in frames]
    times = [ms for ms, _ in d.bursts()]
    verdict("both ARP forms and an NA at 0, 0.1, 0.3, 0.7 s, then every 0.5 s or so",
            times[:4] == [0, 100, 300, 700] and len(times) >= 7 and all(450 <= b - a <= 551 for a, b in zip(times[3:], times[4:])) and
            kinds == ["request", "reply", "na"] * len(times), f"{d}\n{kinds}")
    verdict("NA says O alone, to all nodes, hop limit 255",
            any("hlim 255" in l and "ff02::1" in l and "Flags [override]" in l and "bad" not in l
                for _, l in frames))


def many():
    forget_neighbours()
    vips = [f"10.9.1.{i}" for i in range(1, 101)] + [f"fd09::1:{i:x}" for i in range(1, 29)]
    d, frames = announce(50, *vips)
    frames = [l for _, l in frames if "10.9.1." in l or "fd09::1:" in l]
    verdict("128 addresses: 228 frames in the first burst, none lost",
            len(frames) == 228 and d.bursts() == [(0, 228)] and d["errors"] == 0, f"{len(frames)} seen\n{d}")


def know(*lines):
    """Neighbours of A: (address, MAC, state)."""
    subprocess.run(["ip", "netns", "exec", A, "ip", "-batch", "-"], check=True, text=True, capture_output=True,
                   input="".join(f"neigh replace {a} lladdr {m} dev va nud {n}\n" for a, m, n in lines))


def asked(frames):
    """(time, whom, MAC it was sent to) of each question in a virtual address's name."""
    found = []
    for t, line in frames:
        m = (re.search(rf"who-has (\S+?)(?: \(\S+\))? tell {VIP4},", line) or
             re.search(rf"{VIP6} > \S+: .*solicitation.*who has ([0-9a-f:]+)", line))
        if m and m[1] not in (VIP4, VIP6):
            found.append((t, m[1], re.search(r"> ([0-9a-f:]{17})", line)[1]))
    return found


def announce(ms, *vips, stop="-", may="-"):
    """(the ended driver, frames seen on the other side)"""
    cap = Capture(B, "vb", "(arp or icmp6) and ether src " + MACS[0])
    return Driver(A, "announce", "va", may, stop, *vips).run(ms).end(), cap.lines()


def questions():
    deaf = f"""table arp t {{ chain c {{ type filter hook input priority 0; arp daddr ip {VIP4} drop; }}; }}
               table ip6 t {{ chain c {{ type filter hook input priority 0; ip6 daddr ff02::1 icmpv6 type nd-neighbor-advert drop; }}; }}"""
    run("nft", deaf, ns=B)
    for state in ("stale", "reachable"):
        forget_neighbours()
        for vip in (VIP4, VIP6):
            run("ip", "neigh", "replace", vip, "lladdr", FOREIGN, "dev", "vb", "nud", state, ns=B)
        announce(200, VIP4, VIP6)
        verdict(f"{state}: who ignores announcements keeps the old MAC while nobody asks him",
                all(neighbours(B).get(v) == FOREIGN for v in (VIP4, VIP6)), neighbours(B))
        know((V4[1], MACS[1], "stale"), (V6[1], MACS[1], "stale"))
        _, frames = announce(200, VIP4, VIP6)
        verdict(f"{state}: a question puts it right",
                all(neighbours(B).get(v) == MACS[0] for v in (VIP4, VIP6)), neighbours(B))
    run("nft", "delete table arp t; delete table ip6 t", ns=B)
    found = asked(frames)
    told = [t for t, line in frames if re.search(rf"{VIP4} tell {VIP4}|{VIP4} is-at|neighbor advertisement.*{VIP6}", line)]
    verdict("it goes to the neighbour alone, after the announcements",
            [(w, m) for _, w, m in found] == [(V4[1], MACS[1]), (V6[1], MACS[1])] and found[0][0] > told[2],
            f"{(found[0][0] - told[0]) * 1e6:.0f} us after the first frame, {found}" if found else frames)
    verdict("a solicitation has a right checksum, hop limit 255 and the MAC in it",
            any("hlim 255" in l and "source link-address option" in l and MACS[0] in l.split("option")[-1] and "bad" not in l
                for _, l in frames), [l for _, l in frames if "solicitation" in l])
    d, frames = announce(900, VIP4, VIP6)
    found = asked(frames)
    verdict("asked with the first step and with the third, not with the others",
            len(found) == 4 and d.bursts() == [(0, 3), (0, 2), (100, 3), (300, 3), (300, 2), (700, 3)], f"{found}\n{d}")


def left_out():
    forget_neighbours()
    good = {"stale": "10.9.0.11", "reachable": "10.9.0.12", "delay": "10.9.0.13", "probe": "10.9.0.14", "permanent": "10.9.0.15"}
    bad = {"noarp": "10.9.0.21", "failed": "10.9.0.22", "incomplete": "10.9.0.23"}
    know(*((a, f"02:00:00:00:0a:{i:02x}", n) for i, (n, a) in enumerate((good | bad).items())),
         ("10.9.0.24", "01:00:5e:00:00:01", "permanent"), ("10.9.0.25", "00:00:00:00:00:00", "permanent"),
         ("10.9.0.26", MACS[0], "permanent"), (VIP4, MACS[1], "stale"))
    found = asked(announce(200, VIP4)[1])
    verdict("asked is whom the cache knows, and nobody else", sorted(w for _, w, _ in found) == sorted(good.values()), found)


def gateways():
    forget_neighbours()
    know(*((f"10.9.0.{i}", f"02:00:00:00:0b:{i:02x}", "stale") for i in range(10, 20)), ("fe80::9:9", "02:00:00:00:0b:99", "stale"),
         ("fd09::7", "02:00:00:00:0b:98", "stale"))
    run("ip", "route", "add", "default", "nexthop", "via", "10.9.0.19", "nexthop", "via", "10.9.0.254", ns=A)
    run("ip", "route", "add", "192.0.2.0/24", "via", "10.9.0.253", ns=A)
    run("ip", "route", "add", "default", "via", "10.9.0.252", "metric", "9", ns=A)
    run("ip", "route", "add", "default", "via", "10.9.0.251", "table", "77", ns=A)
    run("ip", "-6", "route", "add", "default", "via", "fe80::9:9", "dev", "va", ns=A)
    run("ip", "-6", "route", "add", "default", "via", "fe80::9:8", "dev", "va", "metric", "2048", ns=A)
    found = asked(announce(200, VIP4, VIP6)[1])
    v4, v6 = [f[1:] for f in found if "." in f[1]], [f[1:] for f in found if ":" in f[1]]
    every = "ff:ff:ff:ff:ff:ff"
    verdict("gateways of default routes come first, all hear the question for one whose MAC is unknown",
            sorted(v4[:3]) == [("10.9.0.19", "02:00:00:00:0b:13"), ("10.9.0.252", every), ("10.9.0.254", every)] and
            len(v4) == 12 and v6[:2] == [("fe80::9:9", "02:00:00:00:0b:99"), ("fe80::9:8", "33:33:ff:09:00:08")] and
            ("fd09::7", "02:00:00:00:0b:98") in v6, f"{v4}\n{v6}")
    for line in (("-4", "default"), ("-4", "default"), ("-4", "192.0.2.0/24"), ("-6", "default"), ("-6", "default")):
        run("ip", line[0], "route", "del", line[1], ns=A, check=False)
    run("ip", "route", "flush", "table", "77", ns=A)


def crowds():
    for count, vips, want in ((300, [VIP4], 300), (1200, [VIP4], 1024), (300, [VIP4] + [f"10.9.3.{i}" for i in range(1, 50)], 4096)):
        forget_neighbours()
        know(*((f"10.9.{4 + i // 250}.{i % 250 + 1}", f"02:00:00:01:{i // 250:02x}:{i % 250 + 1:02x}", "permanent") for i in range(count)))
        d, frames = announce(290, *vips)
        seen = sum("Request" in l and not re.search(r"who-has (\S+) .*tell \1,", l) for _, l in frames)
        # The first burst has the announcements alone, and so has the second step of the schedule.
        verdict(f"{count} neighbours, {len(vips)} addresses: {want} questions, not all at once",
                want <= seen < want + 64 and (seen == want or want == 4096) and d["frames"] == seen + 4 * len(vips) and
                max(n for _, n in d.bursts()) <= 256 + 2 * len(vips), f"{d}\n{seen} seen")
    d, _ = announce(200, VIP4, stop=0)
    verdict("after a stop nobody is asked", d["frames"] == 2, d)
    d, _ = announce(200, VIP4, may=0)
    verdict("nor when the hold has ended", d["frames"] == 2 and "may not" in d.text, d)
    forget_neighbours()


def stopping():
    forget_neighbours()
    d, frames = announce(2000, VIP4, stop=600)
    verdict("after a stop not one frame leaves", sum(VIP4 in l for _, l in frames) == 6 and d.bursts()[-1][0] == 300, d)
    d, frames = announce(2000, VIP4, may=200)
    verdict("a hold that has ended ends the burst before the next frame",
            sum(VIP4 in l for _, l in frames) == 4 and d.text.count("may not") == 1, d)
    run("ip", "link", "set", "va", "down", ns=A)
    d = Driver(A, "announce", "va", "-", "-", VIP4).run(1000).end()
    run("ip", "link", "set", "va", "up", ns=A)
    run("ip", "addr", "replace", V6[0] + "/64", "dev", "va", "nodad", ns=A)
    wait_for_link()
    verdict("interface down: frames are counted as errors, one line in the log",
            d["frames"] == 0 and d["errors"] > 0 and d.text.count("not sent") == 1, d)


def announce_once(ns, dev, *vips):
    Driver(ns, "announce", dev, "-", 0, *vips).end()


def conflicts():
    d = Driver(A, "watch", "va", VIP4, VIP6).run(2500).end()
    verdict("nobody else: no conflict", d["conflicts"] == 0, d)
    run("ip", "addr", "add", VIP4 + "/32", "dev", "vb", ns=B)
    run("ip", "addr", "add", VIP6 + "/128", "dev", "vb", "nodad", ns=B)
    for family, vip in (("IPv4", VIP4), ("IPv6", VIP6)):
        d = Driver(A, "watch", "va", vip).run(1100)
        verdict(f"a silent other holder answers the probe, which is sent once a second ({family})",
                eventually(lambda: f"{vip} {MACS[1]}" in d.run(0).text), d)
        d.end()
    d = Driver(A, "watch", "va", VIP4, VIP6).run(400)  # before its first probe
    announce_once(B, "vb", VIP4, VIP6)
    eventually(lambda: d.run(0)["conflicts"] > 0)
    verdict("announcements are heard at once, told once a second", d.run(400).end().text.count(" conflict 0 ") == 1, d)
    d = Driver(A, "watch", "va", "10.9.0.77").run(400)
    announce_once(B, "vb", VIP4, VIP6)
    announce_once(A, "va", "10.9.0.77")
    verdict("other addresses and our own announcements are no conflict", d.run(1400).end()["conflicts"] == 0, d)


# In a user namespace, some kernels refuse rules that rewrite packets.
NEED_ROOT = (ttl,)


def run_part(part):
    if part in NEED_ROOT and os.environ.get("SVIP_NAMESPACES") == "user":
        verdict(f"{part.__name__} # SKIP missing privilege: root", True)
    else:
        part()


def main():
    try:
        set_up()
        for part in (heartbeats, ttl, source, link_trouble, flood, announcements, questions, left_out, gateways, crowds, many,
                     stopping, conflicts):
            run_part(part)
        print(f"1..{count}")
    finally:
        for ns in (A, B):
            run("ip", "netns", "del", ns, check=False)
    return 1 if failed else 0


sys.exit(main())
