# SPDX-License-Identifier: BSD-2-Clause
"""A control node that runs the playbooks of etc/ansible as doc/DEPLOY.md says. It is the client's host, and logs in with ssh."""

import os
import re
import shutil
import subprocess

import netns
import pytest
from cluster import REPO
from netns import eventually
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, recipes, write

needs_ansible = pytest.mark.skipif(not shutil.which("ansible-playbook") or not shutil.which("ssh"), reason="needs Ansible and ssh")


class Ansible:
    """Add it to the cluster, which then closes its ssh connections. `hosts` are those of debians()."""

    def __init__(self, c, hosts, package):
        self.c, self.hosts, self.dir, self.ns = c, hosts, c.dir / "ansible", c.hosts["client"].ns
        shutil.copytree(REPO / "etc/ansible", self.dir)
        self.package = shutil.copy(package, self.dir / f"svipd{package.suffix}")
        inventory = self.dir / "inventory.yml"
        inventory.write_text(inventory.read_text().replace("10.0.0.", "10.77.0.").replace(".deb", package.suffix))
        secrets, = recipes("DEPLOY.md", "Ansible", "yaml")
        for word, value in (("KEY", c.key), ("REDIS", REDIS_PASSWORD), ("SENTINEL", SENTINEL_PASSWORD)):
            secrets = secrets.replace(f'"{word}"', f'"{value}"')
        write(self.dir / "secrets.yml", secrets)
        write(self.dir / "ansible.cfg", f"[defaults]\nlocal_tmp = {self.dir}/tmp\nremote_user = root\ninterpreter_python = /usr/bin/python3\n"
              f"timeout = 60\n[ssh_connection]\nssh_args = -F {self.dir}/ssh_config\npipelining = true\n")
        self._set_up_ssh()
        for host in hosts.values():
            host.sh(": >/etc/apt/sources.list")  # the mirror is out of their reach

    def _set_up_ssh(self):
        netns.run(None, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(self.dir / "id"))
        config = known = ""
        for name, host in self.hosts.items():
            if not host.path("/usr/sbin/sshd").exists():
                pytest.skip("the hosts have no sshd: remove build/soak/host, and run ./bootstrap soak-deps")
            write(host.path("/root/.ssh/authorized_keys"), (self.dir / "id.pub").read_text())
            known += f"{self.c.address(name)} {host.path('/etc/ssh/ssh_host_ed25519_key.pub').read_text()}"
            config += f"Host {name}\nHostName {self.c.address(name)}\n"
        write(self.dir / "known_hosts", known)
        write(self.dir / "ssh_config", config + f"Host *\nIdentityFile {self.dir}/id\nIdentitiesOnly yes\nIdentityAgent none\nBatchMode yes\n"
              f"UserKnownHostsFile {self.dir}/known_hosts\nControlMaster auto\nControlPath {self.dir}/%n.socket\nControlPersist 120\n"
              "ServerAliveInterval 5\n")
        for name in self.hosts:
            eventually(lambda: self._ssh(name, "id", "-u") == "0\n", f"root can log in on {name}", patience=60, every=0.5)

    def _ssh(self, *arguments):
        return netns.run(self.ns, "ssh", "-F", str(self.dir / "ssh_config"), *arguments, check=False, timeout=60)

    def play(self, name, *options, fails=False):
        """Returns the number of changes, or the output if it is meant to fail. The output is also kept in `output`."""
        command, = recipes("DEPLOY.md", "Ansible")
        with netns.inside(self.ns):
            done = subprocess.run([*command.replace("install.yml", name).split(), "--diff", *options], cwd=self.dir, input="vault\n",
                                  capture_output=True, text=True, timeout=1200, start_new_session=True,
                                  env={**os.environ, "LC_ALL": "C.UTF-8", "ANSIBLE_HOME": str(self.dir)})
        self.output = done.stdout + done.stderr
        print(f"--- {name} {' '.join(options)}\n{self.output}")
        assert (done.returncode != 0) == fails, f"{name} has ended with {done.returncode}"
        assert not [s for s in (self.c.key, REDIS_PASSWORD, SENTINEL_PASSWORD) if s in self.output]
        return self.output if fails else self.changes()

    def changes(self):
        """Returns the number of changes in the last run."""
        return sum(map(int, re.findall(r" changed=(\d+)", self.output)))

    def repack_deb(self, pattern, replacement):
        """Changes a line of the package's control file."""
        tree = self.dir / "unpacked"
        shutil.rmtree(tree, ignore_errors=True)
        netns.run(None, "dpkg-deb", "-R", self.package, tree)
        control = tree / "DEBIAN/control"
        control.write_text(re.sub(pattern, replacement, control.read_text(), flags=re.M))
        netns.run(None, "dpkg-deb", "-Znone", "-b", tree, self.package)

    def kill(self):
        for name in self.hosts:
            self._ssh("-O", "exit", name)
