"""A booking API with FastAPI and uvicorn. The default log formats have no timestamps."""

import asyncio
import json
import logging
import sys
from datetime import date

import uvicorn
from fastapi import FastAPI
from pydantic import BaseModel, ValidationError

from client import get
from notes import crash_follows, say

logging.basicConfig(level=logging.DEBUG)
log = logging.getLogger("bookings")
app = FastAPI()


class Booking(BaseModel):
    room: int
    day: date


class Settings(BaseModel):
    database_url: str
    workers: int


@app.get("/rooms/{room}")
async def rate(room: int) -> float:
    return 1200 / room


@app.get("/book/{room}/{day}")
async def book(room: str, day: str) -> bool:
    try:
        booking = Booking(room=room, day=day)
    except ValidationError as error:
        log.warning("Rejected booking: %s", error)
        return False
    if booking.room % 5 == 0:
        say(json.dumps({"level": "error", "event": "room is double-booked", "room": booking.room}), "error")
        return False
    say(json.dumps({"level": "info", "event": "booked", "room": booking.room}), "info")
    return True


async def sync_calendar(name: str) -> None:
    raise ConnectionResetError(f"calendar {name} closed the connection")


async def crash(kind: str) -> None:
    match kind:
        case "settings":
            Settings(workers="auto")
        case "tasks":
            async with asyncio.TaskGroup() as group:
                group.create_task(sync_calendar("rooms"))
                group.create_task(sync_calendar("staff"))
        case "timeout":
            await asyncio.wait_for(asyncio.Event().wait(), 0.01)
        case "assertion":
            app.include_router(app.router, prefix="v2")


async def main() -> None:
    log.info("Features:\n%s", json.dumps({"waitlist": True, "channels": ["web", "phone"]}, indent=2))
    if sys.argv[1:]:
        await crash(crash_follows())
    server = uvicorn.Server(uvicorn.Config(app, host="127.0.0.1", port=0))
    logging.getLogger("uvicorn").propagate = False
    serving = asyncio.create_task(server.serve())
    while not server.started:
        await asyncio.sleep(0.05)
    port = server.servers[0].sockets[0].getsockname()[1]
    for room in range(1, 16):
        await asyncio.to_thread(get, port, f"/rooms/{room % 9}", f"/book/{room}/2027-02-{room + 15}", "/metrics")
        await asyncio.sleep(0.1 * (room % 3))
    for attempt, level in enumerate([logging.DEBUG, logging.INFO, logging.WARNING, logging.ERROR], 1):
        try:
            await sync_calendar("rooms")
        except OSError:
            log.log(level, "Calendar sync, attempt %d", attempt, exc_info=True)
        log.info("Using the cached calendar")
        await asyncio.sleep(0.2)
    asyncio.create_task(sync_calendar("staff"))
    await asyncio.sleep(0.8)
    server.should_exit = True
    await serving


asyncio.run(main())
