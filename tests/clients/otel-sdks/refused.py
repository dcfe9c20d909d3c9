"""Serves 13 requests whose backend refuses the connection. Two nested spans and Flask's log each record the exception."""
import socket

import flask
import requests

app = flask.Flask(__name__)
backend = socket.socket()
backend.bind(("127.0.0.1", 0))  # it never listens


@app.get("/pay")
def pay():
    return requests.get(f"http://127.0.0.1:{backend.getsockname()[1]}/", timeout=10).text


for _ in range(13):
    app.test_client().get("/pay").close()
