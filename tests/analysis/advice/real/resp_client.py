"""A client for RESP2 that talks only to 127.0.0.1, with one connection for each batch."""

import socket


class Refusal(Exception):
    """An error reply."""


def pipeline(port, login, commands):
    """Returns a reply for each command. Error replies are returned, not raised."""
    prelude = [("AUTH", *login)] if login else []
    with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
        connection.sendall(b"".join(encode(command) for command in prelude + commands))
        with connection.makefile("rb") as stream:
            return [decode(stream) for _ in prelude + commands][len(prelude) :]


def encode(command):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def decode(stream):
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise ConnectionError("the server closed the connection")
    kind, rest = line[:1], line[1:-2]
    if kind == b"+":
        return rest
    if kind == b"-":
        return Refusal(rest.decode(errors="replace"))
    number = int(rest)
    if kind == b":":
        return number
    if number < 0:
        return None
    if kind == b"$":
        return stream.read(number + 2)[:-2]
    return [decode(stream) for _ in range(number)]
