"""Uses one library against REDIS_URL, and checks that everything it acknowledged has taken effect.

It prints "ready" once the library works, and continues for a while after its input has been closed. A call may fail
only because its own connection was lost.
"""
import atexit
import contextlib
import importlib
import os
import re
import select
import socket
import subprocess
import sys
import threading
import time
from typing import Any, Callable
from urllib.parse import urlsplit

URL = os.environ['REDIS_URL']
HERE = os.path.dirname(os.path.abspath(__file__))
redis: Any = importlib.import_module('redis')
client = redis.from_url(URL, retry=importlib.import_module('redis.retry').Retry(
    importlib.import_module('redis.backoff').ConstantBackoff(0.2), 20), retry_on_error=[redis.ConnectionError])
Write = Callable[[int], object]


def finish(name: str, number: int) -> None:
    client.set(f'{name}:{number}', number)


class Worker:
    """A process that is started again when it exits, as a service manager would do."""

    running: list['Worker'] = []

    def __init__(self, *command: str, url: str = URL) -> None:
        self.command = command
        self.environment = {**os.environ, 'REDIS_URL': url}
        self.process = self.start()
        Worker.running.append(self)
        atexit.register(lambda: self.process.kill())

    def start(self) -> 'subprocess.Popen[bytes]':
        return subprocess.Popen(
            self.command, cwd=HERE, env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    @staticmethod
    def supervise() -> None:
        for worker in Worker.running:
            if worker.process.poll() is not None:
                worker.process = worker.start()


class Relay:
    """Forwards a worker's connections, and records which jobs the cluster sends to it.

    If one of their connections fails, RQ and Celery drop the job that they have just popped, as they do with Redis.
    Celery even abandons a waiting BRPOP and never reads its reply, so only the bytes on the connection distinguish
    such a job from one that the cluster never delivered.
    """

    POPPED_JOB = re.compile(rb'\*2\r\n\$\d+\r\n(?:celery|rq:queue:default)\r\n\$\d+\r\n[^\r]*?job-(\d+)')
    replies: list[bytearray] = []

    def __init__(self) -> None:
        self.listener = socket.create_server(('127.0.0.1', 0))
        self.url = urlsplit(URL)._replace(netloc=f'127.0.0.1:{self.listener.getsockname()[1]}').geturl()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            worker, _ = self.listener.accept()
            cluster = socket.create_connection(('127.0.0.1', urlsplit(URL).port or 6379))
            Relay.replies.append(bytearray())
            threading.Thread(target=self.forward, args=(worker, cluster, bytearray()), daemon=True).start()
            threading.Thread(target=self.forward, args=(cluster, worker, Relay.replies[-1]), daemon=True).start()

    @staticmethod
    def forward(source: socket.socket, target: socket.socket, record: bytearray) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                record += data
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_WR)

    @staticmethod
    def delivered_jobs() -> set[int]:
        return {int(job) for record in Relay.replies for job in Relay.POPPED_JOB.findall(bytes(record))}


def use_redis_cli() -> Write:
    def write(number: int) -> None:
        result = subprocess.run(['redis-cli', '-u', URL, 'set', f'redis-cli:{number}', '1'], capture_output=True)
        if result.returncode != 0:
            raise redis.ConnectionError(result.stderr)
        assert result.stdout == b'OK\n', result
    return write


def use_redis_py() -> Write:
    plain = redis.from_url(URL)

    def write(number: int) -> None:
        keys = [f'redis-py:{number}', f'other:{number}']
        replies = plain.pipeline(transaction=False).mset(dict.fromkeys(keys, 1)).incr(keys[0]).mget(keys).execute()
        assert replies == [True, 2, [b'2', b'1']], replies
    return write


def use_django() -> Write:
    importlib.import_module('django.conf').settings.configure(CACHES={'default': {
        'BACKEND': 'django_redis.cache.RedisCache', 'LOCATION': URL, 'KEY_FUNCTION': lambda key, *_: key}})
    cache = importlib.import_module('django.core.cache').cache

    def write(number: int) -> None:
        values = {f'page:{number}:{i}': [i] for i in range(5)}
        cache.set_many(values, 600)
        assert cache.get_many(values) == values and len(cache.keys(f'page:{number}:*')) == 5
        assert cache.delete_many(values) == 5
        with cache.lock(f'lock:{number}'):
            assert cache.add(f'django:{number}', 1, None) and cache.incr(f'django:{number}') == 2
    return write


def celery_task() -> Any:
    app = importlib.import_module('celery').Celery(broker=URL, backend=URL)
    app.conf.update(task_acks_late=True, broker_transport_options={'visibility_timeout': 5})
    return app.task(finish, name='finish')


def work_for_celery() -> None:
    celery_task().app.worker_main(['worker', '-P', 'solo'])


def work_for_rq() -> None:
    importlib.import_module('rq.cli').main(['worker', '--quiet', '--url', URL, '--worker-class', 'rq.SimpleWorker'])


def use_celery() -> Write:
    Worker(sys.executable, '-c', 'import applications; applications.work_for_celery()', url=Relay().url)
    task = celery_task()
    task.delay('celery', -1).get(timeout=120)
    return lambda number: task.apply_async(('celery', number), ignore_result=True, task_id=f'job-{number}')


def use_rq() -> Write:
    Worker(sys.executable, '-c', 'import applications; applications.work_for_rq()', url=Relay().url)
    queue = importlib.import_module('rq').Queue(connection=redis.from_url(URL))
    return lambda number: queue.enqueue('applications.finish', 'rq', number, job_id=f'job-{number}')


def use_sidekiq() -> Write:
    Worker('sidekiq', '--require', './sidekiq_job.rb', '--concurrency', '3')
    producer: Any = subprocess.Popen(
        ['ruby', 'sidekiq_job.rb'], cwd=HERE, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def write(number: int) -> None:
        print(number, file=producer.stdin, flush=True)
        reply = producer.stdout.readline()
        if reply == 'disconnected\n':
            raise redis.ConnectionError()
        assert reply == 'queued\n', reply
        assert number != 29 or client.scard('processes') > 0, 'the heartbeat is missing'
    return write


def wait_for(name: str, numbers: list[int], dropped_max: int = 0) -> None:
    deadline = time.monotonic() + 120
    while numbers := [number for number in numbers if not client.exists(f'{name}:{number}')]:
        undelivered = sorted(set(numbers) - Relay.delivered_jobs())
        if len(numbers) <= dropped_max and not undelivered:
            return
        if time.monotonic() > deadline:
            queued = client.llen('rq:queue:default' if name == 'rq' else name)
            assert not undelivered, f'{name}: acknowledged but lost: {undelivered[:20]}, with {queued} still queued'
            raise AssertionError(f'{name}: the worker received {numbers}, but did not run them')
        Worker.supervise()
        time.sleep(0.5)


def main(name: str) -> None:
    write = globals()['use_' + name.replace('-', '_')]()
    write(0)
    wait_for(name, [0])
    acknowledged: list[int] = []
    number, left = 0, 100
    while left > 0:
        number += 1
        try:
            write(number)
            acknowledged.append(number)
        except redis.ConnectionError:
            assert number - len(acknowledged) < 20, 'too many calls failed'
        if number == 30:
            print('ready', flush=True)
        left -= len(select.select([sys.stdin], [], [], 0.05 if number < 30 else 0.25)[0])
    wait_for(name, acknowledged, dropped_max=1)
    print(f'{len(acknowledged)} of {number} acknowledged, none lost')


if __name__ == '__main__':
    main(sys.argv[1])
