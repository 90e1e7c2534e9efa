import sys
from redis.sentinel import Sentinel

sentinel = Sentinel([("127.0.0.1", int(port)) for port in sys.argv[1:]], socket_timeout=3)
master = sentinel.master_for("mymaster")
for line in sys.stdin:
    try:
        master.set(line.strip(), "1")
        print("ok", master.info("server")["tcp_port"], flush=True)
    except Exception as error:
        print("error", error, flush=True)
