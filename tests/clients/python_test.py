"""What only the Python clients have: forks, signals, and asyncio's cancellation."""
import asyncio
import gc
import importlib
import os
import sys
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from unittest import mock

from fault_proxy import FaultProxy, refuse, respond
from fixture import ClientTest, address, installed
from packages import run
from remote import PATIENCE_S

from harness import wait_until


async def eventually(condition):
    async with asyncio.timeout(PATIENCE_S):
        while not await condition():
            await asyncio.sleep(0.02)


class PythonOnly(ClientTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_node().nodes[0]
        with mock.patch.object(sys, "path", [str(installed().site), *sys.path]):
            cls.grey = importlib.import_module("grey_client")
        cls.enterClassContext(mock.patch.dict(os.environ))
        for name in [name for name in os.environ if name.startswith("GREY_")]:
            del os.environ[name]

    def test_a_child_has_its_own_session_and_leaves_the_parents_lock(self):
        program = textwrap.dedent("""
            import os, sys
            from grey_client import Client, Error

            with Client() as client, client.lock("fork") as held, client.mirror("fork") as mirror:
                client.incr("fork")
                if os.fork() == 0:
                    print(client.incr("fork"), held.lost)
                    try:
                        len(mirror)
                    except Error as error:
                        print(error)
                    sys.exit()
                os.wait()
                print(client.incr("fork"), client.leader("fork").key == held.key)
            """)
        output = run(installed().site, sys.executable, "-c", program, GREY_ENDPOINTS=address(self.node))
        self.assertEqual(output, "2 True\na mirror cannot be used after a fork; open another one\n3 True\n")

    def test_wrong_arguments(self):
        grey = self.grey
        with grey.Client(address(self.node)) as client:
            for call, message in (
                    (lambda: client.put("wrong", "", if_revision=True), "a revision"),
                    (lambda: client.delete("wrong", if_revision=-1), "a revision"),
                    (lambda: grey.If.revision("wrong", 1.5), "a revision"),
                    (lambda: client.put("wrong", "", ttl="5s"), "seconds or a timedelta"),
                    (lambda: client.lock("wrong", ttl=0), "0.001 seconds"),
                    (lambda: client.txn([grey.Op.put("wrong", "")]), "'when' must be a list of If"),
                    (lambda: grey.Client({"endpoints": "a"}), "first argument")):
                self.assertRaisesRegex((TypeError, ValueError), message, call)
            self.assertEqual(grey.Op.touch("k", timedelta(minutes=1)), grey.Op.touch("k", 60))
            with client.lock("timedelta", ttl=timedelta(minutes=1), wait=timedelta(minutes=1)) as held:
                self.assertFalse(held.wait_lost(timedelta(0)))
                self.assertIsNone(client.get("wrong", timeout=timedelta(minutes=1)))

    def test_threads_share_a_watch(self):
        with ThreadPoolExecutor(4) as pool, self.grey.Client(address(self.node)) as client:
            watch = client.watch(prefix="{threads}/")
            taken = [pool.submit(next, watch) for _ in range(4)]
            wait_until(lambda: all(each.running() for each in taken), PATIENCE_S, "the threads")
            client.txn(then=[self.grey.Op.put("{threads}/" + value, value) for value in "1234"])
            self.assertEqual(sorted(each.result(PATIENCE_S).text for each in taken), list("1234"))

    def test_a_cancelled_waiter_leaves_the_queue(self):
        async def main():
            async def has_contenders(count):
                return len([item async for item in client.scan("lock/{cancel}/")]) == count

            async def hold():
                async with client.lock("cancel", ttl=600):
                    await asyncio.sleep(600)

            async with self.grey.AsyncClient(address(self.node)) as client:
                tasks = []
                for _ in range(3):
                    tasks.append(asyncio.create_task(hold()))
                    await eventually(lambda: has_contenders(len(tasks)))
                while tasks:
                    tasks.pop().cancel()
                    await eventually(lambda: has_contenders(len(tasks)))

        asyncio.run(main())

    def test_cancelling_interrupts_a_request_and_a_watch(self):
        async def main():
            async def has_connections(count):
                return proxy.connections == count

            async def follow():
                async for _ in client.watch(prefix="followed/"):
                    pass

            client = self.grey.AsyncClient(proxy.endpoint, timeout=600)
            for start in (follow, lambda: client.put("cancelled", "")):
                task = asyncio.create_task(start())
                await eventually(lambda: has_connections(1))
                await asyncio.sleep(0.3)
                task.cancel()
                await eventually(lambda: has_connections(0))
                proxy.is_silent = True
            attempts = len(proxy.seen)
            await asyncio.sleep(0.5)
            self.assertEqual(len(proxy.seen), attempts)
            await client.close()

        proxy = FaultProxy(self.node.api_port)
        self.addCleanup(proxy.close)
        asyncio.run(main())

    def test_tasks_share_a_watch(self):
        async def main():
            async with self.grey.AsyncClient(address(self.node)) as client, await client.watch("shared") as watch:
                tasks = [asyncio.create_task(anext(watch)) for _ in range(3)]
                for value in "123":
                    await client.put("shared", value)
                self.assertEqual(sorted(event.text for event in await asyncio.gather(*tasks)), ["1", "2", "3"])

        asyncio.run(main())

    def test_a_lock_is_a_coroutine(self):
        async def main():
            async with self.grey.AsyncClient(address(self.node)) as client:
                async with await asyncio.create_task(client.lock("task")) as held:
                    self.assertEqual((await client.leader("task")).key, held.key)
                    with self.assertRaises(TimeoutError):
                        await asyncio.wait_for(asyncio.create_task(client.lock("task")), 0.1)
                self.assertTrue(held.lost)

        asyncio.run(main())

    def test_a_key_is_deleted_while_a_mirror_is_copied(self):
        with self.grey.Client(address(self.node)) as client:
            client.put("copied/a", "1")
            mirror = client.mirror("copied/")
            keys = list(mirror.keys())  # dict() takes the same two steps
            client.delete("copied/a")
            wait_until(lambda: "copied/a" not in mirror, PATIENCE_S, "the deletion")
            self.assertRaises(KeyError, lambda: mirror["copied/a"])
            self.assertEqual([mirror.get(keys[0]), mirror[keys[0]]], [None, b"1"])
            self.assertRaises(KeyError, lambda: mirror[keys[0]])

    def test_a_timed_out_wait_loses_no_event(self):
        async def main():
            async with self.grey.AsyncClient(address(self.node)) as client, client.watch("waited") as watch:
                for _ in range(200):
                    with self.assertRaises(TimeoutError):
                        await asyncio.wait_for(anext(watch), 0.001)
                gc.collect()
                self.assertLess(sum(type(each) is asyncio.Future for each in gc.get_objects()), 100)
                await client.put("waited", "1")
                self.assertEqual((await asyncio.wait_for(anext(watch), PATIENCE_S)).text, "1")

        asyncio.run(main())

    def proxy(self):
        proxy = FaultProxy(self.node.api_port)
        self.addCleanup(proxy.close)
        return proxy

    def test_an_upload_notices_a_probe_that_returns_at_once(self):
        def probe(_transport, route):
            route.pool.health.responded(0)

        def respond_late(connection):
            connection.sendall(b"HTTP/1.1 100 Continue\r\n\r\n")
            time.sleep(3)  # longer than an attempt without progress
            respond(200, {}, 'ETag: "7"')(connection)

        proxy = self.proxy()
        proxy.script("PUT", respond_late)
        self.enterContext(mock.patch.object(self.grey.attempt.Transport, "_probe", probe))
        with self.grey.Client(proxy.endpoint) as client:
            client.put("probed", bytes(300_000))
        self.assertEqual(len(proxy.seen), 1)

    def test_outage_callbacks_continue_after_sys_exit(self):
        outage = self.grey.outage.Outage(sys.exit)
        with self.assertLogs("grey_client") as logs:
            outage.set(self.grey.Unavailable("injected"))
            outage.set(None)
            wait_until(lambda: len(logs.records) == 2, PATIENCE_S, "both failures of the callback")

    def test_exceptions_from_signal_handlers(self):
        program = textwrap.dedent("""
            import signal, sys
            from grey_client import Client

            def interrupt(call):
                def handler(*_):
                    raise kind

                signal.signal(signal.SIGALRM, handler)
                try:
                    signal.setitimer(signal.ITIMER_REAL, 0.2)
                    sys.exit(f"the call returned {call()}")
                except kind:
                    pass

            with Client() as client, client.watch("signal") as watch, client.lock("signal"):
                for kind in (KeyboardInterrupt, TimeoutError):
                    interrupt(lambda: next(watch))
                    interrupt(lambda: client.lock("signal"))
                    client.put("signal", kind.__name__)
                    scan = Client(sys.argv[1:]).scan("signal")
                    interrupt(lambda: next(scan))
                    print(next(watch).text, len(list(scan)))
            """)
        proxy, direct = self.proxy(), address(self.node)
        proxy.is_silent = True
        output = run(installed().site, sys.executable, "-c", program, proxy.endpoint, direct, GREY_ENDPOINTS=direct)
        self.assertEqual(output, "KeyboardInterrupt 1\nTimeoutError 1\n")

    def test_a_scan_continues_after_a_timed_out_wait(self):
        async def main():
            async with self.grey.AsyncClient(proxy.endpoint) as client:
                await client.batch(self.grey.Op.put(f"scanned/{value}", value) for value in "12")
                proxy.script("", then=refuse(503, "starting"))
                scan = client.scan("scanned/")
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(anext(scan), 0.1)
                proxy.script("")
                self.assertEqual((await anext(scan)).text, "1")
                await scan.aclose()
                self.assertIsNone(await anext(scan, None))

        proxy = self.proxy()
        asyncio.run(main())

    def test_dropped_watches_and_mirrors_end_unless_they_have_a_callback(self):
        proxy = self.proxy()
        with self.grey.Client(proxy.endpoint) as client, self.assertLogs("grey_client") as logs:
            client.mirror("dropped")
            client.watch("dropped")
            wait_until(lambda: proxy.connections == 0, PATIENCE_S, "their connections close")
            client.mirror("dropped", on_change=lambda event: int(event.text))
            gc.collect()
            for value in "ab":
                client.put("dropped", value)
            wait_until(lambda: len(logs.records) == 2, PATIENCE_S, "both failures of the callback")
