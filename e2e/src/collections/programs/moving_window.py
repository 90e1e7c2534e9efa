"""Reads one client name per line, and prints 1 (allowed), 0 (limited) or an error."""
import sys

from limits import parse, storage, strategies

redis = storage.storage_from_string(f"redis://127.0.0.1:{sys.argv[1]}")
limiter = strategies.MovingWindowRateLimiter(redis)
for line in sys.stdin:
    try:
        print(int(limiter.hit(parse("3/hour"), line.strip())), flush=True)
    except Exception as error:
        print(repr(error), flush=True)
