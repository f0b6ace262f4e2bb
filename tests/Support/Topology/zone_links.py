"""Carries the packets between zones, with a delay for each pair of them. It needs no netem in the kernel.

zone_links.py HOSTS ROUND_TRIPS, where both are JSON: [[namespace, address, zone], ...] and [[zone, zone, ms], ...].
Each host gets the device wan0, with a route to every host of another zone, so the kernel counts the bytes between zones
there. "ready" is printed when that is done. The program exits when its input ends, and the devices disappear with it.
"""
import contextlib
import fcntl
import heapq
import itertools
import json
import os
import select
import socket
import struct
import subprocess
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
MTU = 9000
QUEUE_MAX = 20_000


def ip(*words: str) -> None:
    subprocess.run(["ip", *words], check=True)


def connect(namespace: str, address: str, distant: list[str]) -> int:
    """Returns the descriptor of a new device in the namespace."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wan0", IFF_TUN | IFF_NO_PI))
    ip("link", "set", "wan0", "netns", namespace)
    ip("-n", namespace, "link", "set", "wan0", "mtu", str(MTU), "up")
    for other in distant:
        ip("-n", namespace, "route", "add", other, "dev", "wan0", "src", address)
    return device


def main() -> None:
    hosts = json.loads(sys.argv[1])
    delays = {frozenset((one, other)): ms / 2000 for one, other, ms in json.loads(sys.argv[2])}
    zones, devices = {}, {}
    for namespace, address, zone in hosts:
        device = connect(namespace, address, [other for _, other, its_zone in hosts if its_zone != zone])
        zones[device], devices[socket.inet_aton(address)] = zone, device
    queue: list[tuple[float, int, int, bytes]] = []
    number, stdin = itertools.count(), sys.stdin.fileno()
    print("ready", flush=True)
    while True:
        wait = max(0.0, queue[0][0] - time.monotonic()) if queue else None
        for source in select.select([stdin, *zones], [], [], wait)[0]:
            if source == stdin:
                return
            packet = os.read(source, MTU)
            target = devices.get(packet[16:20])
            if target is not None and len(queue) < QUEUE_MAX:
                due = time.monotonic() + delays.get(frozenset((zones[source], zones[target])), 0)
                heapq.heappush(queue, (due, next(number), target, packet))
        while queue and queue[0][0] <= time.monotonic():
            _, _, target, packet = heapq.heappop(queue)
            with contextlib.suppress(OSError):
                os.write(target, packet)


main()
