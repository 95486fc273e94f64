"""Commits rows to an SQLite database, and appends each acknowledged one to a file."""
import os, sqlite3, time

acknowledged = open("/run/shared/acknowledged", "ab", buffering=0)
database = sqlite3.connect("/srv/app/db", isolation_level=None)
database.execute("pragma journal_mode = wal")
database.execute("pragma synchronous = full")
while True:
    row = os.urandom(8).hex()
    database.execute("insert into rows values (?)", [row])
    acknowledged.write(f"{row}\n".encode())
    os.fsync(acknowledged.fileno())
    time.sleep(0.05)
