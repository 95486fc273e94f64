"""Commits rows to an SQLite database, and appends each acknowledged one to a file."""
import os, sqlite3, time

acknowledged = open("/run/shared/acknowledged", "ab", buffering=0)
database = sqlite3.connect("/srv/app/db", isolation_level=None)
mode = open("/srv/app/mode").read() if os.path.exists("/srv/app/mode") else "wal full"
database.executescript("pragma journal_mode = %s; pragma synchronous = %s" % tuple(mode.split()))
while True:
    while os.path.exists("/run/pause"):
        time.sleep(1)
    row = os.urandom(8).hex()
    database.execute("insert into rows values (?)", [row])
    acknowledged.write(f"{row}\n".encode())
    os.fsync(acknowledged.fileno())
    time.sleep(0.05)
