"""jobs.py JOBS install|work|check WORKER: an application of procrastinate. libpq's variables name
the database. Each worker defers a third of the jobs, and works until all are done."""

import asyncio
import contextlib
import sys

import procrastinate
from procrastinate.exceptions import AlreadyEnqueued

JOBS, STEP, WORKER = int(sys.argv[1]), sys.argv[2], int(sys.argv[3])
app = procrastinate.App(connector=procrastinate.PsycopgConnector())


async def value(query):
    return (await app.connector.execute_query_one_async(f"SELECT ({query}) AS value"))["value"]


async def until(query, wanted):
    while await value(query) != wanted:
        await asyncio.sleep(0.2)


@app.task(name="record", queue="work", pass_context=True, retry=2)
async def record(context, job):
    if job % 10 == 0 and context.job.attempts == 0:
        raise RuntimeError("this job fails once")
    # Jobs that share a lock must not run at the same time: `running` has a primary key.
    execute, lock = app.connector.execute_query_async, context.job.lock or str(job)
    await execute("INSERT INTO running VALUES (%(lock)s)", lock=lock)
    await execute("INSERT INTO runs VALUES (%(job)s, %(worker)s)", job=job, worker=WORKER)
    await execute("DELETE FROM running WHERE lock = %(lock)s", lock=lock)


async def install():
    await app.schema_manager.apply_schema_async()
    await app.connector.execute_query_async(
        "CREATE TABLE runs (job int, worker int); CREATE TABLE running (lock text PRIMARY KEY)"
    )


async def work():
    worker = asyncio.create_task(
        app.run_worker_async(queues=["work"], concurrency=2, install_signal_handlers=False)
    )

    async def feed():
        await until("SELECT count(*) FROM procrastinate_workers", 3)
        own = range(WORKER, JOBS, 3)
        await record.batch_defer_async(*({"job": job} for job in own if job % 4))
        for job in own:
            if job % 4 == 0:
                await record.configure(lock=f"lock {job % 8}").defer_async(job=job)
        await until("SELECT count(*) FROM procrastinate_jobs WHERE status = 'succeeded'", JOBS)

    feeding = asyncio.create_task(feed())
    done, _ = await asyncio.wait([worker, feeding], return_when=asyncio.FIRST_COMPLETED)
    assert [task.result() for task in done] and feeding.done(), "the worker has stopped"
    worker.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await worker


async def check():
    manager, retried = app.job_manager, len(range(0, JOBS, 10))
    assert await value("SELECT sum(attempts) FROM procrastinate_jobs") == JOBS + retried
    events = "SELECT count(*) FROM procrastinate_events WHERE type = 'deferred_for_retry'"
    assert await value(events) == retried
    (queue,) = await manager.list_queues_async()
    assert queue["succeeded"] == queue["jobs_count"] == JOBS, queue
    assert len(list(await manager.list_locks_async())) == 2
    assert [task["name"] for task in await manager.list_tasks_async()] == ["record"]
    assert not list(await manager.get_stalled_jobs())

    unique = record.configure(queueing_lock="one", schedule_in={"hours": 1})
    waiting = await unique.defer_async(job=-1)
    with contextlib.suppress(AlreadyEnqueued):
        await unique.defer_async(job=-1)
        raise AssertionError("a queueing lock has admitted a second job")
    assert await manager.cancel_job_by_id_async(waiting)
    await manager.delete_old_jobs(nb_hours=0)
    assert [job.id for job in await manager.list_jobs_async()] == [waiting]


async def main():
    async with app.open_async():
        await {"install": install, "work": work, "check": check}[STEP]()


asyncio.run(main())
