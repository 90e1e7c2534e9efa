"""Where redis-py connects: to the URL, or to Valkey's Sentinels."""
import os
from urllib.parse import urlparse

url = os.environ["REDIS_URL"]
sentinels = [(host, 26379) for host in os.environ.get("REDIS_SENTINELS", "").split(",") if host]
password = urlparse(url).password
sentinel_options = {"password": password, "sentinel_kwargs": {"password": password}}
