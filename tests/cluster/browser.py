"""Debian's Chromium, driven by Selenium against real nodes, for the console_*_test.py programs.

Nodes advertise names below grey.test, which are not secure contexts, like a real deployment's names. The browser
resolves those names to loopback and every other name or address to nothing.

A test program ends with `browser.main()`, which skips it if Chromium or Selenium is not installed.
"""
from __future__ import annotations

import importlib.util
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Callable
from typing import Any

import harness
from access_fixture import PATIENCE_S, AccessCluster, AccessNode, AccessTest
from certificates import ClientTls, openssl
from harness import Loopback, Ports, Settings, wait_until
from processes import start_process

DOMAIN = "grey.test"
FOREIGN_HOST = "rebinding.test"  # leads to the nodes in the browser, but is no member's name
SYSTEM_PYTHON = "/usr/bin/python3"
WIDTH, HEIGHT = 1280, 720

CHROMIUM_FLAGS = [
    "--headless=new",
    "--no-sandbox",  # the sandbox does not start as root or in most containers
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-extensions",
    "--lang=en-US",
    f"--host-resolver-rules=MAP *.{DOMAIN} 127.0.0.1, MAP {FOREIGN_HOST} 127.0.0.1, MAP * ~NOTFOUND",
    "--no-proxy-server",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-domain-reliability",
    "--disable-sync",
    "--disable-breakpad",
    "--no-first-run",
    "--disable-features=AutofillServerCommunication,DnsOverHttps,HttpsUpgrades,MediaRouter,NetworkTimeServiceQuerying,"
    "OptimizationHints,Translate",
]

FIND_VISIBLE = """
const [selector, text] = arguments;
return [...document.querySelectorAll(selector)].filter(
    (each) => each.checkVisibility() && (text === null || (each.innerText ?? each.textContent).includes(text)));
"""


def host_name(node: harness.Node) -> str:
    return f"{node.id}.{DOMAIN}"


def origin_of(url: str) -> tuple[str, str]:
    parts = urllib.parse.urlsplit(url)
    return parts.scheme, parts.netloc


class NamedLoopback(Loopback):
    """Runs each node with a resolver that knows the names below DOMAIN."""

    def command(self, index: int, command: list[str]) -> list[str]:
        return ["env", f"LD_LIBRARY_PATH={Settings.build_dir}/tests/cluster", "LD_PRELOAD=libloopback_names.so",
                *command]


class ConsoleCluster(AccessCluster):
    """An AccessCluster whose members are known by host name. With `tls`, all ports use one wildcard certificate."""

    def __init__(self, *arguments: Any, tls: bool = False, **named: Any) -> None:
        self.tls = tls
        super().__init__(*arguments, **named)
        self.network = NamedLoopback()
        if tls:
            self._issue_certificate("ca", "-addext=basicConstraints=critical,CA:TRUE")
            self._issue_certificate("server", "-CA", "ca.crt", "-CAkey", "ca.key",
                                    f"-addext=subjectAltName=DNS:*.{DOMAIN}")
        for node in self.nodes:
            self._set_client_tls(node)

    def _issue_certificate(self, name: str, *arguments: str) -> None:
        openssl(self.directory, "req", "-x509", "-config", os.devnull, "-newkey", "ec", "-pkeyopt",
                "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{name}.key", "-out", f"{name}.crt",
                "-subj", f"/CN={name}", "-days", "365", *arguments)

    def _set_client_tls(self, node: Any) -> None:
        node.tls = ClientTls(f"{self.directory}/ca.crt", host_name(node)) if self.tls else None

    def config_of(self, node: AccessNode) -> str:
        text = super().config_of(node).replace("network:\n", f"network:\n  advertise_host: {host_name(node)}\n", 1)
        for peer in self.nodes:
            text = text.replace(f"- {peer.host}:{peer.raft_port}\n", f"- {host_name(peer)}:{peer.raft_port}\n")
        if not self.tls:
            return text
        files = {"cert_file": "server.crt", "key_file": "server.key", "ca_file": "ca.crt"}
        tls: dict[str, Any] = {key: f"{self.directory}/{name}" for key, name in files.items()}
        tls.update(enabled=True, wildcard_peers=True)
        return text + f"security: {json.dumps({'tls': tls})}\n"

    def new_node(self) -> AccessNode:
        node = super().new_node()
        self._set_client_tls(node)
        return node


class Browser:
    """One headless Chromium. Selectors are CSS and match only visible elements; `text` narrows them by substring."""

    def __init__(self) -> None:
        from selenium import webdriver
        from selenium.webdriver.chromium.remote_connection import ChromiumRemoteConnection
        from selenium.webdriver.remote.file_detector import UselessFileDetector

        # Chromium puts a Unix socket in here, so the path must be short.
        self._directory = tempfile.mkdtemp(prefix="grey-browser-", dir="/var/tmp")
        port = Ports.take()
        environment = {"PATH": os.environ["PATH"], "HOME": self._directory, "TMPDIR": self._directory}
        self._chromedriver = start_process(["chromedriver", f"--port={port}"], subprocess.DEVNULL, environment)
        wait_until(lambda: self._is_listening(port), PATIENCE_S, "chromedriver listens")
        options = webdriver.ChromeOptions()
        options.binary_location = str(shutil.which("chromium"))
        # Over a pipe, Chromium exits when chromedriver dies, which it does with this program.
        for flag in (*CHROMIUM_FLAGS, "--remote-debugging-pipe", f"--user-data-dir={self._directory}/profile"):
            options.add_argument(flag)
        options.accept_insecure_certs = True
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE", "performance": "INFO"})
        options.add_experimental_option("perfLoggingPrefs", {"enablePage": False})
        connection = ChromiumRemoteConnection(f"http://127.0.0.1:{port}", "goog", "chrome", ignore_proxy=True)
        self.driver = webdriver.Remote(connection, options=options, file_detector=UselessFileDetector())
        self.requests: list[tuple[str, str]] = []  # method and URL, as of the last call of problems()
        self._problems: list[str] = []
        self.resize(WIDTH, HEIGHT)
        self.set_theme("light")

    @staticmethod
    def _is_listening(port: int) -> bool:
        try:
            with harness.Client(port) as client:
                return client.request("GET", "/status").status == 200
        except harness.Unanswered:
            return False

    def close(self) -> None:
        try:
            self.driver.quit()
        finally:
            self._chromedriver.kill()
            self._chromedriver.wait(PATIENCE_S)
            shutil.rmtree(self._directory, ignore_errors=True)

    def devtools(self, command: str, **parameters: Any) -> Any:
        """Runs a command of the Chrome DevTools Protocol."""
        return self.driver.execute("executeCdpCommand", {"cmd": command, "params": parameters})["value"]

    def resize(self, width: int, height: int) -> None:
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                      mobile=False)

    def set_theme(self, theme: str) -> None:
        """Sets the operating system's preference: "light" or "dark"."""
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme},
                                                              {"name": "prefers-reduced-motion", "value": "reduce"}])

    def open(self, node: harness.Node, route: str = "", host: str | None = None) -> None:
        """Loads the console from `node` into a new document. `route` is a hash such as "#/keys"."""
        self.driver.get("about:blank")
        self.driver.get(f"{'https' if node.tls else 'http'}://{host or host_name(node)}:{node.api_port}/ui{route}")

    def go(self, route: str) -> None:
        """Changes the hash without reloading."""
        self.run("location.hash = arguments[0]", route)

    def run(self, script: str, *arguments: Any) -> Any:
        """Runs a function body in the page and returns its result, after awaiting it if it is a promise."""
        return self.driver.execute_script(script, *arguments)

    def find_all(self, selector: str, text: str | None = None) -> list[Any]:
        """The matching elements right now."""
        return self.run(FIND_VISIBLE, selector, text)

    def texts(self, selector: str) -> list[str]:
        """The text of each matching element right now."""
        return self.run("return [...document.querySelectorAll(arguments[0])].filter((each) => each.checkVisibility())"
                        ".map((each) => each.innerText ?? each.textContent)", selector)

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        """Polls until condition() is true, and tries again if the page replaces an element meanwhile."""
        from selenium.common import exceptions

        def attempt() -> Any:
            try:
                return condition()
            except (exceptions.StaleElementReferenceException, exceptions.ElementClickInterceptedException,
                    exceptions.ElementNotInteractableException):
                return None

        return wait_until(attempt, PATIENCE_S, lambda: f"{what}; problems: {self.problems()}; the page shows: "
                          f"{''.join(self.texts('body'))[:2000]!r}", 0.05)

    def find(self, selector: str, text: str | None = None) -> Any:
        """Waits for a matching element and returns the first."""
        return self.wait(lambda: self.find_all(selector, text), f"{selector} with text {text!r}")[0]

    def wait_gone(self, selector: str, text: str | None = None) -> None:
        self.wait(lambda: not self.find_all(selector, text), f"no {selector} with text {text!r}")

    def click(self, selector: str, text: str | None = None) -> None:
        """Waits for a matching element that is enabled, and clicks it."""

        def attempt() -> bool:
            for element in self.find_all(selector, text):
                if element.is_enabled():
                    element.click()
                    return True
            return False

        self.wait(attempt, f"a click on {selector} with text {text!r}")

    def fill(self, selector: str, text: str) -> None:
        """Replaces the text of an input field, as a paste does."""
        self.click(selector)
        self.press("CONTROL+a", "BACKSPACE")
        if text:
            self.devtools("Input.insertText", text=text)

    def press(self, *keys: str) -> None:
        """Sends keys to the focused element: characters or Selenium's names, as in "ENTER" or "SHIFT+TAB"."""
        from selenium.webdriver import Keys

        for chord in keys:
            self.driver.switch_to.active_element.send_keys(
                "".join(key if len(key) == 1 else getattr(Keys, key) for key in chord.split("+")))

    def screenshot(self, path: str) -> None:
        self.run("return new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
        pathlib.Path(path).write_bytes(self.driver.get_screenshot_as_png())

    def problems(self) -> list[str]:
        """Policy violations, uncaught errors, missing files and requests to other origins since forget_problems()."""
        for entry in self.driver.get_log("browser"):
            if entry.get("source") != "network":  # tests provoke error responses
                self._problems.append(entry["message"])
        for entry in self.driver.get_log("performance"):
            event = json.loads(entry["message"])["message"]
            details = event["params"]
            if event["method"] == "Network.requestWillBeSent" and details["documentURL"].startswith("http"):
                url = details["request"]["url"]
                self.requests.append((details["request"]["method"], url))
                if origin_of(url) != origin_of(details["documentURL"]) and not url.startswith("data:"):
                    self._problems.append(f"request to another origin: {url}")
            elif event["method"] == "Network.responseReceived" and details["type"] != "Document":
                if details["response"]["status"] == 404 and "/ui/" in details["response"]["url"]:
                    self._problems.append(f"missing file: {details['response']['url']}")
        return self._problems

    def forget_problems(self) -> None:
        self.problems().clear()
        self.requests.clear()


class BrowserTest(AccessTest):
    """The tests of a class share one browser. A test fails if its pages had any of Browser.problems()."""

    browser: Browser
    cluster: ConsoleCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def tearDown(self) -> None:
        problems = list(self.browser.problems())
        if problems or self._has_failed():
            path = os.path.join(harness.make_directory("screenshot-"), f"{self._testMethodName}.png")
            self.browser.screenshot(path)
            print(f"\nscreenshot: {path}", flush=True)
        self.browser.run("try { sessionStorage.clear(); localStorage.clear(); } catch { /* an error page */ }")
        self.browser.driver.get("about:blank")
        self.browser.forget_problems()
        self.assertEqual(problems, [])

    def start_cluster(self, *arguments: Any, **named: Any) -> ConsoleCluster:
        """A healthy cluster for this test alone. Access control is off."""
        cluster = ConsoleCluster(*arguments, **named)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        cluster.start().wait_healthy(PATIENCE_S)
        return cluster

    @classmethod
    def start_shared_cluster(cls, *arguments: Any, **named: Any) -> ConsoleCluster:
        """The same for all tests of the class, from setUpClass."""
        cls.cluster = ConsoleCluster(*arguments, **named)
        cls.addClassCleanup(lambda: cls.cluster.close(keep=cls.failed or Settings.keep))
        cls.cluster.start().wait_healthy(PATIENCE_S)
        return cls.cluster

    def capture(self, name: str) -> None:
        """Saves NAME-light.png and NAME-dark.png in the directory GREY_SCREENSHOTS, if that variable is set."""
        directory = os.environ.get("GREY_SCREENSHOTS")
        if not directory:
            return
        os.makedirs(directory, exist_ok=True)
        for theme in ("dark", "light"):
            self.browser.set_theme(theme)
            self.browser.screenshot(os.path.join(directory, f"{name}-{theme}.png"))


def main() -> None:
    """Runs the program's tests, under the system's Python if only that one has Selenium."""
    has_selenium = importlib.util.find_spec("selenium") is not None
    if not has_selenium and sys.executable != SYSTEM_PYTHON and os.access(SYSTEM_PYTHON, os.X_OK):
        os.execv(SYSTEM_PYTHON, [SYSTEM_PYTHON, *sys.argv])
    if not (has_selenium and shutil.which("chromium") and shutil.which("chromedriver")):
        print("skipped: needs Debian's packages chromium, chromium-driver and python3-selenium")
        sys.exit(77)
    harness.main()
