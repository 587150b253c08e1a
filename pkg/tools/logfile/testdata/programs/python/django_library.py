"""A lending library with Django and its development server."""

import logging
import sys
import threading
import time
from pathlib import Path

from django.apps import apps
from django.conf import settings
from django.core.exceptions import PermissionDenied
from django.core.servers.basehttp import WSGIRequestHandler, WSGIServer
from django.core.wsgi import get_wsgi_application
from django.db import DatabaseError, connection
from django.db.utils import load_backend
from django.http import HttpRequest, JsonResponse
from django.urls import path

from client import get
from notes import crash_follows, say

settings.configure(
    ROOT_URLCONF=__name__,
    SECRET_KEY="example",
    ALLOWED_HOSTS=["127.0.0.1"],
    TIME_ZONE="UTC",
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
)
logging.basicConfig(level=logging.DEBUG, style="{", format="{levelname} {asctime} {module} {message}")
log = logging.getLogger("library")
BOOKS = [f"Volume {number}" for number in range(12)]


def book(request: HttpRequest, number: int) -> JsonResponse:
    say(f"{request.path} {request.GET}")
    try:
        page = int(request.GET["page"])
    except KeyError:
        log.debug("No page given", exc_info=True)
        page = 1
    except ValueError:
        log.info("Showing the first page", exc_info=True)
        page = 1
    return JsonResponse({"title": BOOKS[number], "page": page})


def borrow(request: HttpRequest, number: int) -> JsonResponse:
    if number == 4:
        raise PermissionDenied("the card has expired")
    log.info("Lent %s", BOOKS[number - 1])
    if number % 5 == 0:
        say(f"Subject: Your loan\nTo: reader@example.com\n\nPlease return {BOOKS[number - 1]} in May.\n{'-' * 40}")
    return JsonResponse({})


def collect_fines() -> None:
    connection.cursor().execute("SELECT * FROM fines")


def crash(kind: str) -> None:
    match kind:
        case "app":
            apps.get_model("loans.Loan")
        case "table":
            collect_fines()
        case "backend":
            load_backend("django.db.backends.postgres")
        case "attribute":
            BOOKS.apend("Atlas")
        case "indentation":
            Path("signals.py").write_text("def on_loan(sender):\nreturn None\n")
            import signals


urlpatterns = [path("books/<int:number>", book), path("borrow/<int:number>", borrow)]
application = get_wsgi_application()
log.info("Preparing the catalogue")
for shelf in ("fiction", "science", "maps"):
    say(f"  Loading {shelf}... OK")
if sys.argv[1:]:
    crash(crash_follows())
server = WSGIServer(("127.0.0.1", 0), WSGIRequestHandler)
server.set_app(application)
threading.Thread(target=server.serve_forever, daemon=True).start()
for number in range(1, 13):
    query = {3: "", 8: "?page=last"}.get(number, "?page=2")
    get(server.server_port, f"/books/{number}{query}", f"/borrow/{number}", "/static/site.css")
    time.sleep(number % 3 * 0.1)
server.shutdown()
try:
    collect_fines()
except DatabaseError:
    log.exception("Fines were not collected")
time.sleep(1)
log.info("Stopped")
