"""Asks server.py for commits, and appends each acknowledged row to the file of the node that has it.

The arguments are the files of alpha and beta. It ends with its standard input.
"""
import os, select, socket, sys, time

files = {node: open(path, "ab", buffering=0) for node, path in zip([b"alpha", b"beta"], sys.argv[1:])}
client = socket.socket(type=socket.SOCK_DGRAM)
while not select.select([sys.stdin], [], [], 0)[0]:
    try:
        client.sendto(os.urandom(8).hex().encode(), ("192.168.0.20", 7000))
    except OSError:
        pass
    time.sleep(0.2)
    while select.select([client], [], [], 0)[0]:
        node, row = client.recv(99).split()
        files[node].write(row + b"\n")
