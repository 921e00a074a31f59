#!/usr/bin/python3
"""Each key is an object."""
from botocore.auth import S3SigV4Auth  # type: ignore[import]
from botocore.awsrequest import AWSRequest  # type: ignore[import]
from botocore.credentials import Credentials  # type: ignore[import]
from kv_adapter import Web, serve

signer = S3SigV4Auth(Credentials("GK" + "1" * 24, "1" * 64), "s3", "garage")
web = Web(3900)


def call(server: str, method: str, key: int, text: str = "") -> str:
    request = AWSRequest(method, f"http://{server}:3900/test/{key}", data=text.encode())
    signer.add_auth(request)
    return web.call(server, method, f"/test/{key}", text, **request.headers)


serve(put=lambda server, key, text: call(server, "PUT", key, text),
      get=lambda server, key: call(server, "GET", key))
