"""Checks that the tests of the packages and of the archive share."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "machines"))
from machine import Machine  # noqa: E402

CONFIGURE = "echo 'node: {id: node-1, data_dir: /var/lib/grey}' >/etc/grey/grey.yaml"
UNTIL_READY = "curl -s --retry 90 --retry-all-errors --retry-delay 1 -fo /dev/null http://127.0.0.1:8080/readyz"
OWN_UNIT_PATH = "/etc/systemd/system/greyd.service"
# The unit of the original deployment guide.
OWN_UNIT = """[Unit]
Description=Grey Distributed Node
After=network.target

[Service]
Type=simple
User=grey
Group=grey
ExecStart=/usr/local/bin/greyd --config /etc/grey/grey.yaml
Restart=always
RestartSec=5
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
"""
# Like Vault's client, it needs a variable, and creates ~/.cache.
KEY_COMMAND = ('plugins: {options: {command: {environment_file: %s, '
               'command: [sh, -c, "mkdir -p ~/.cache && printenv KEY_FILE | xargs cat"]}}}')
PRIVATE_FILES = "/etc/grey/backup.env /etc/grey/certs/server.key /etc/grey/master.key /var/backups/grey/old.snap"


def main_pid(node: Machine) -> str:
    return node.check("systemctl show -P MainPID greyd").strip()


def restart(node: Machine) -> None:
    # Tests restart more often than systemd's rate limit allows.
    node.check(f"systemctl reset-failed; systemctl restart greyd && {UNTIL_READY}")


def write_own_unit(node: Machine) -> None:
    node.check(f"echo '{OWN_UNIT}' >{OWN_UNIT_PATH} && systemctl daemon-reload")


def check_key_providers(node: Machine) -> None:
    """Encrypts a running node with a systemd credential, then rotates with a command, as docs/encryption.md says."""
    config, key, drop_ins = "/etc/grey/grey.yaml", "/etc/grey/master.key", "/run/systemd/system/greyd.service.d"
    new_key = f"od -An -tx1 -N32 /dev/urandom | tr -d ' \\n' | install -m 640 /dev/stdin {key}"
    node.check(f"set -e; greyctl kv put secret marker-value; {new_key}; mkdir -p {drop_ins}; "
               f"printf '[Service]\\nLoadCredential=master.key:{key}\\n' >{drop_ins}/key.conf; "
               f"echo 'security: {{encryption: {{key_provider: file}}}}' >>{config}; systemctl daemon-reload")
    restart(node)
    node.check("greyctl encryption rewrite && ! grep -r marker-value /var/lib/grey")
    node.check(f"cmp {key} /run/credentials/greyd.service/master.key && systemctl stop greyd")
    # Offline commands run as the data directory's owner.
    node.check(f"chgrp grey {key} && CREDENTIALS_DIRECTORY=/etc/grey greyctl fsck --config {config}")

    variables = "/etc/grey/key-command.env"
    node.check(f"set -e; rm -r {drop_ins}; systemctl daemon-reload; sed -i 's/: file/: command/' {config}; "
               f"echo 'KEY_FILE={key}' >{variables}; echo '{KEY_COMMAND % variables}' >>{config}")
    restart(node)
    node.check(f"{new_key} -g grey && greyctl encryption rotate")
    node.check("systemctl stop greyd && greyctl fsck && ls -d /var/lib/grey-home/.cache && ! ls /var/lib/grey/.cache")
    restart(node)
    assert node.check("greyctl kv get secret") == "marker-value"


def check_removal_names_leftovers(node: Machine, command: str) -> None:
    node.check(f"touch {PRIVATE_FILES} && "
               "printf 'REPOSITORY=/srv/repository\\nAWS_SECRET_ACCESS_KEY=unprintable\\n' >/etc/grey/backup.env")
    output = node.check(command)
    for text in ("rm -r /var/lib/grey", "rm -r /var/backups/grey", "/etc/grey/backup.env",
                 "/etc/grey/certs/server.key", "/srv/repository", "Keep the master key"):
        assert text in output, f"the removal does not mention {text}:\n{output}"
    assert "unprintable" not in output, output
    node.check(f"ls /var/lib/grey/FORMAT && rm {PRIVATE_FILES}")
