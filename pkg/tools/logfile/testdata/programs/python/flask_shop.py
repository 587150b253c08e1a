"""A shop with Flask. Its log has timestamps, and goes to stderr."""

import logging
import os
import sqlite3
import sys
import threading
import time
import warnings
from pathlib import Path

from flask import Flask
from werkzeug.serving import make_server

from client import get
from notes import crash_follows, say

logging.basicConfig(level=logging.DEBUG, format="%(asctime)s %(levelname)s [%(name)s] %(message)s")
log = logging.getLogger("shop")
app = Flask("shop")
PRICES = {number: 250 * number for number in range(1, 9)}
cache: dict[str, int] = {}


@app.get("/products/<int:number>")
def product(number: int) -> dict[str, int]:
    return {"price": PRICES[number]}


@app.get("/cart/<quantity>")
def cart(quantity: str) -> str:
    say(f"cart request: quantity={quantity!r}", file=sys.stderr)
    try:
        count = int(quantity)
    except ValueError:
        log.info("Invalid quantity, using 1", exc_info=True)
        count = 1
    log.debug("SELECT id, price\n  FROM products\n WHERE stock >= %d\n ORDER BY price", count)
    return "added"


def charge(order: int) -> None:
    if order % 3 == 0:
        raise TimeoutError("the payment provider did not answer")


@app.get("/checkout/<int:order>")
def checkout(order: int) -> tuple[str, int]:
    try:
        log.debug("Tax rate %d", cache["tax"])
    except KeyError:
        log.debug("Cache miss", exc_info=True)
        cache["tax"] = 19
    for attempt in (1, 2):
        try:
            charge(order)
            log.info("Order %d paid", order)
            return "paid", 200
        except TimeoutError:
            if attempt == 2:
                log.exception("Payment of order %d failed", order)
            else:
                log.warning("Retrying payment of order %d", order, exc_info=True)
                time.sleep(order / 6)
    return "try later", 502


def crash(kind: str) -> None:
    match kind:
        case "setting":
            app.secret_key = os.environ["SECRET_KEY"]
        case "import":
            import shop_payments
        case "database":
            try:
                sqlite3.connect("data/shop.db")
            except sqlite3.Error as error:
                raise RuntimeError("cannot open the catalogue\nIs the volume mounted?") from error
        case "syntax":
            Path("local_settings.py").write_text("DEBUG = False\nif DEBUG\n    WORKERS = 1\n")
            import local_settings
        case "template":
            app.jinja_env.get_template("index.html")


say("=" * 30)
say("   Shop 2.4.1")
say("=" * 30)
log.info("Loading the configuration")
if sys.argv[1:]:
    crash(crash_follows())
warnings.warn("SESSION_TYPE is not set, sessions are kept in memory")
log.info("Routes:")
for rule in app.url_map.iter_rules():
    say(f"  {rule.endpoint:10} {rule}", file=sys.stderr)
server = make_server("127.0.0.1", 0, app)
server.log_startup()
threading.Thread(target=server.serve_forever, daemon=True).start()
for visit in range(1, 10):
    get(server.port, "/products/1", f"/products/{visit}", "/favicon.ico")
    get(server.port, f"/cart/{visit % 4 or 'two'}", f"/checkout/{visit}")
    time.sleep(0.04 * visit)
log.info("Shutting down")
