#!/usr/bin/env python3
"""The shipped files for HAProxy and nginx before a real cluster with TLS, passed through and ended at the
proxy. Where one of them is not installed its tests are skipped."""
import os
import re
import shutil
import subprocess

from certificates import Authority, ClientTls
from harness import (Client, ClusterTest, Ports, SOURCE_DIR, Settings, Unanswered, main, make_directory,
                     start_process, tail, wait_until)
from tls_test import TlsCluster

CONFIG = os.path.join(SOURCE_DIR, "config")


class ProxiesTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.directory = make_directory("proxies-")
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        authority = Authority(os.path.join(cls.directory, "authority"))
        cls.cluster = TlsCluster(authority)
        cls.addClassCleanup(lambda: cls.cluster.close(keep=cls.failed or Settings.keep))
        cls.certificates = os.path.join(cls.directory, "certificates")
        os.makedirs(cls.certificates)
        for name in ("ca.crt", "ca.key"):
            shutil.copy(os.path.join(authority.directory, name), cls.certificates)
        # Certificates as the files ask for: each node's has a name for all of them, too.
        for node in cls.cluster.nodes:
            cls.greyctl(f"{node.id}.grey.internal,grey.internal")
            for source, name in (("crt", "server.crt"), ("key", "server.key")):
                shutil.copy(f"{cls.certificates}/{node.id}.{source}",
                            os.path.join(cls.cluster.certificates(node), name))
        cls.greyctl("--client", "haproxy", "--client", "nginx", "--client", "app", "public")
        cls.ca_file = authority.file
        cls.cluster.start().wait_healthy(60)

    @classmethod
    def greyctl(cls, *arguments):
        subprocess.run([Settings.greyctl(), "certs", "create", "--output",
                        cls.certificates, *arguments], check=True,
                       stdout=subprocess.DEVNULL, timeout=30)

    def shipped(self, name, folder):
        """Its text for this cluster, and the ports that it listens on by those that it names."""
        with open(os.path.join(CONFIG, name), encoding="utf-8") as file:
            text = file.read()
        for node in self.cluster.nodes:
            text = text.replace(f"{node.id}.grey.internal:8080", f"127.0.0.1:{node.api_port}")
        ports = {}

        def listen(found):
            ports[found[2]] = Ports.take()
            return f"{found[1]}127.0.0.1:{ports[found[2]]}"

        text = re.sub(r"(bind |listen )(?:\*:)?(\d+)", listen, text)
        return re.sub(r"/etc/(haproxy|nginx)/grey", folder, text), ports

    def start(self, program, arguments, name):
        log_file = os.path.join(self.directory, f"{name}.log")
        with open(log_file, "wb") as log:
            process = start_process([program, *arguments], log)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return log_file

    def program(self, name):
        found = shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin")
        if not found:
            self.skipTest(f"{name} is not installed")
        return found

    def check_serving(self, port, tls, log_file):
        def serves():
            with Client(port, tls=tls) as client:
                try:
                    return (client.put("through", "a proxy").status == 200 and
                            client.get("through").body == b"a proxy")
                except Unanswered:
                    return False
        wait_until(serves, 60, lambda: tail(log_file))

    def check_both(self, passed, ended, log_file):
        app = self.client("app")
        if passed:
            self.check_serving(passed, ClientTls(self.ca_file, "grey.internal", app), log_file)
            with Client(passed, tls=ClientTls(self.ca_file, "grey.internal")) as client:
                self.assertRaises(Unanswered, client.get, "through")
        if ended:
            self.check_serving(ended, ClientTls(self.ca_file, "public"), log_file)

    def client(self, name):
        return type("Pair", (), {"certificate": f"{self.certificates}/{name}.crt",
                                 "key": f"{self.certificates}/{name}.key"})

    def test_haproxy(self):
        program = self.program("haproxy")
        folder = self.certificates
        for name in ("haproxy", "public"):
            with open(f"{folder}/{name}.pem", "wb") as joined:
                for part in ("crt", "key"):
                    with open(f"{folder}/{name}.{part}", "rb") as file:
                        joined.write(file.read())
        text, ports = self.shipped("haproxy-tls.cfg", folder)
        path = os.path.join(self.directory, "haproxy.cfg")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        log_file = self.start(program, ["-db", "-f", path], "haproxy")
        self.check_both(ports["8080"], ports["8443"], log_file)

    def test_nginx(self):
        program = self.program("nginx")
        folder = self.certificates
        ended, ports = self.shipped("nginx-tls.conf", folder)
        module = "/usr/lib/nginx/modules/ngx_stream_module.so"
        passed, more = self.shipped("nginx-stream.conf", folder)
        if not os.path.exists(module):
            passed, more = "", {}
        temporary = "".join(f"{kind}_temp_path {self.directory}/{kind};\n" for kind in (
            "client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        path = os.path.join(self.directory, "nginx.conf")
        with open(path, "w", encoding="utf-8") as file:
            file.write((f"load_module {module};\n" if passed else "") +
                       f"daemon off;\npid {self.directory}/pid;\nerror_log stderr;\nevents {{}}\n"
                       f"http {{\naccess_log off;\n{temporary}{ended}}}\n{passed}")
        log_file = self.start(program, ["-p", self.directory, "-c", path], "nginx")
        self.check_both(more.get("8080"), ports["8443"], log_file)
        # A page's request is same-origin only if the node sees the browser's Host, with its port.
        host = f"localhost:{ports['8443']}"
        with Client(ports["8443"], tls=ClientTls(self.ca_file, "public")) as browser:
            response = browser.put("page", "v", headers={"Host": host, "Origin": f"https://{host}"})
        self.assertEqual(response.status, 200, response)


if __name__ == "__main__":
    main()
