"""Sends requests to the program's own server."""

from http.client import HTTPConnection


def get(port: int, *paths: str) -> None:
    for path in paths:
        connection = HTTPConnection("127.0.0.1", port)
        connection.request("GET", path)
        connection.getresponse().read()
        connection.close()
