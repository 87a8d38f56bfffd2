#!/usr/bin/env python3
"""greyd --check and a reload predict whether the node would start."""
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/encryption"))
from encrypted_cluster import EncryptionTest, new_key  # noqa: E402
from harness import EX_CONFIG, PATIENCE_S, SOURCE_DIR, Settings, main, run_greyd, wait_until  # noqa: E402

UID = 54321


def build_library(source, output, *flags):
    subprocess.run(["cc", "-shared", "-fPIC", f"-I{SOURCE_DIR}/sdk/include", "-xc", "-", "-o", output, *flags],
                   input=source, text=True, check=True, umask=0o022)


def build_plugin(directory, runtime_directory):
    """The example in C, which then needs lib/libextra.so below `runtime_directory`."""
    directory.mkdir(0o755)
    (directory / "lib").mkdir(0o755)
    build_library("int extra;", directory / "lib/libextra.so")
    build_library(Path(SOURCE_DIR, "sdk/c/example.c").read_text(), directory / "example.so", f"-L{directory}/lib",
                  f"-Wl,--no-as-needed,-rpath,{runtime_directory}/lib", "-lextra")


class RunningNode(EncryptionTest):
    def setUp(self):
        self.node, = self.start(1).nodes
        self.config = Path(self.node.config_file)

    def expect(self, check_status, reload_status, pattern=""):
        for expected, arguments in ((check_status, ["--config", self.node.config_file, "--check"]),
                                    (reload_status, ["--reload", str(self.node.process.pid)])):
            status, output = run_greyd(*arguments)
            self.assertEqual(status, expected, output)
            if pattern:
                self.assertRegex(output, pattern)

    def test_plugins_are_loaded_in_another_process(self):
        plugins = Path(self.cluster.directory, "plugins")
        build_plugin(plugins, plugins)
        self.config.write_text(self.config.read_text().replace(
            '"api": [', f'"path": ["{plugins}"], "metrics": ["example"], "api": ['))
        self.expect(0, 0)
        library = plugins / "lib/libextra.so"
        library.unlink()
        self.expect(EX_CONFIG, 1, "plugins.metrics: .*example.so.*libextra.so")
        for call in ("raise(SIGKILL)", "exit(0)"):
            build_library("#include <signal.h>\n#include <stdlib.h>\n"
                          f"__attribute__((constructor)) void load(void) {{ {call}; }}", library)
            self.expect(EX_CONFIG, 1, "example.so: the plugin terminated the process")
        wait_until(lambda: "a restart would fail" in self.node.greyctl(self.cluster.admin, "cluster", "wait").stderr,
                   PATIENCE_S, "a warning", 0.2)

    def test_master_keys(self):
        other = Path(self.cluster.directory, "other.key")
        self.cluster.set_provider(self.node, file={"path": str(other)})
        self.expect(0, 1, "other.key: No such file")
        other.write_text(new_key())
        self.expect(EX_CONFIG, 1, "wrong master key")
        self.cluster.key_file.replace(other)
        self.expect(0, 0)
        self.cluster.use_key_file(self.node)
        self.expect(0, 0, "the master key was not verified")

    def test_data_directory(self):
        for name in ("FORMAT", "identity"):
            path = Path(self.node.data_dir, name)
            content = path.read_bytes()
            path.unlink()
            self.expect(EX_CONFIG, 1, name)
            path.write_bytes(content[:-3])
            self.assertEqual(run_greyd("--config", self.node.config_file, "--check")[0], EX_CONFIG)
            path.write_bytes(content)
        self.expect(0, 0)
        self.config.write_text(self.config.read_text().replace(f"id: {self.node.id}", "id: other"))
        self.expect(EX_CONFIG, 1, f'belongs to the node "{self.node.id}"')


@unittest.skipUnless(os.geteuid() == 0 and subprocess.run(["unshare", "-m", "true"], check=False).returncode == 0,
                     "needs root and mount namespaces")
class ServiceUser(EncryptionTest):
    def check(self, change):
        """Checks a correct installation after the shell command `change`, in a private mount namespace."""
        script = f"""
            umask 022; mount -t tmpfs -o mode=755 none /srv; cp -r passwd plugins master.key grey.yaml /srv
            mkdir /srv/data /srv/bin /srv/lib; mount --bind "$0/bin" /srv/bin; mount --bind "$0/lib" /srv/lib
            cd /srv; chmod -R a+rX passwd plugins grey.yaml; mount --bind passwd /etc/passwd
            chown grey data master.key; {change}; exec bin/greyd --check --config grey.yaml"""
        done = subprocess.run(["unshare", "-m", "sh", "-ec", script, os.path.abspath(Settings.build_dir)],
                              cwd=self.cluster.directory, capture_output=True, text=True, timeout=PATIENCE_S,
                              check=False)
        return f"{done.returncode} {done.stdout}{done.stderr}"

    def test_root_checks_with_the_access_of_the_service(self):
        top = Path(self.create(1).directory)
        build_plugin(top / "plugins", "/srv/plugins")
        (top / "passwd").write_text(f"root:x:0:0::/:/bin/sh\ngrey:x:{UID}:{UID}::/srv/data:/bin/false\n")
        for provider, options in (("command", f"command: [{shutil.which('cat')}, /srv/master.key]"),
                                  ("file", "path: /srv/master.key")):
            (top / "grey.yaml").write_text(
                f"node: {{id: a, data_dir: /srv/data}}\nsecurity: {{encryption: {{key_provider: {provider}}}}}\n"
                f"plugins: {{path: [/srv/plugins], metrics: [example], options: {{{provider}: {{{options}}}}}}}\n")
            self.assertRegex(self.check("true"), "^0 grey.yaml: ok\n")
            for files in ("master.key", "master.key data"):
                self.assertRegex(self.check(f"chown root {files}"), "(?s)^0 .*as user grey, .*Permission denied")
        self.assertRegex(self.check("chown root master.key; echo x >master.key"), "^78 .*is invalid")
        self.assertRegex(self.check("chown root master.key; export CREDENTIALS_DIRECTORY=/srv"), "^0 grey.yaml: ok\n")
        self.assertRegex(self.check("chmod 700 plugins/lib"), "^78 .*as user grey, .*libextra.so")


if __name__ == "__main__":
    main()
