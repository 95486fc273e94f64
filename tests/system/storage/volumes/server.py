"""Commits a row for each datagram, and then replies with its host name and the row."""
import socket, sqlite3

database = sqlite3.connect("/srv/app/db", isolation_level=None)
database.executescript("pragma journal_mode = wal; pragma synchronous = full")
# Like most applications, it also writes without a client.
database.execute("insert into rows values ('started')")
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("", 7000))
while True:
    row, client = server.recvfrom(99)
    database.execute("insert into rows values (?)", [row.decode()])
    try:
        server.sendto(socket.gethostname().encode() + b" " + row, client)
    except OSError:
        pass
