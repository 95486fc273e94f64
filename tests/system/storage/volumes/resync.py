"""Measures commits and the rate of a resync, which must be paused at the start. Prints table cells."""
import os, re, sqlite3, statistics, time

database = sqlite3.connect("/srv/app/db", isolation_level=None)


def commits(seconds):
    """The duration of each commit, in ms."""
    durations, end = [], time.monotonic() + seconds
    while time.monotonic() < end:
        begun = time.monotonic()
        database.execute("insert into rows values (randomblob(200))")
        durations.append((time.monotonic() - begun) * 1000)
        time.sleep(0.25)
    return durations


def mib_left():
    return int(re.search(r"oos:(\d+)", open("/proc/drbd").read())[1]) / 1024


def with_rate(action, seconds):
    """The action's result, and the resync's MiB a second meanwhile."""
    before, begun = mib_left(), time.monotonic()
    result = action(seconds)
    return result, (before - mib_left()) / (time.monotonic() - begun)


usual = statistics.median(commits(8))
assert os.system("drbdsetup resume-sync 100") == 0
during, busy = with_rate(commits, 30)
time.sleep(6)
_, idle = with_rate(time.sleep, 10)
median = statistics.median(during)
print(f"{usual:.0f} | {median:.0f} | {median / usual:.1f} | {max(during):.0f} | {busy:.1f} | {idle:.1f}")
