"""The real slapd and Samba, as Debian packages them."""

import base64
import subprocess

from harness import machine
from harness.certificates import CertificateAuthority
from harness.daemon import Daemon
from harness.node import environment

SERVICE_PASSWORD = "Password of the service 1"


def user_password(name):
    """Active Directory refuses a password that contains the name."""
    return f"Secret {name[::-1]} 1"


class Directory(Daemon):
    """Subclasses define `url`, `manager` and `settings`."""

    def __init__(self, name, directory, names="IP:127.0.0.1"):
        super().__init__(name, directory)
        self.authority = CertificateAuthority(directory / "authority")
        self.certificate, self.key = self.authority.issue("directory", names=names)

    def run(self, program, *arguments, input=None, account=None):
        dn, password = account or self.manager
        return subprocess.run(
            [machine.require_program(program), "-x", "-H", self.url, "-D", dn, "-w", password, *arguments],
            input=input,
            env=environment(self.directory, LDAPTLS_REQCERT="never"),
            capture_output=True,
            text=True,
        )

    def change(self, ldif):
        result = self.run("ldapmodify", "-a", input=ldif)
        assert result.returncode == 0, result.stderr

    def add(self, dn, **attributes):
        self.change(f"dn: {dn}\n" + "".join(format_ldif(name, values) for name, values in attributes.items()))

    def modify(self, dn, mode, attribute, values=()):
        self.change(f"dn: {dn}\nchangetype: modify\n{mode}: {attribute}\n{format_ldif(attribute, values)}")

    def delete(self, dn):
        self.change(f"dn: {dn}\nchangetype: delete\n")

    def rename(self, dn, rdn):
        self.change(f"dn: {dn}\nchangetype: modrdn\nnewrdn: {rdn}\ndeleteoldrdn: 1\n")

    def accepts(self, dn, password):
        return self.run("ldapsearch", "-b", "", "-s", "base", account=(dn, password)).returncode == 0

    def _is_ready(self):
        return self.accepts(*self.manager)


def format_ldif(attribute, values):
    values = values if isinstance(values, (list, tuple)) else [values]
    encoded = (value if isinstance(value, bytes) else str(value).encode() for value in values)
    return "".join(f"{attribute}:: {base64.b64encode(item).decode()}\n" for item in encoded)


SLAPD_CONF = """\
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
TLSCertificateFile {certificate}
TLSCertificateKeyFile {key}
database mdb
suffix dc=test
rootdn cn=root,dc=test
rootpw secret
directory {directory}/db
dbnosync
limits dn.exact="cn=limited,dc=test" size=1
access to attrs=userPassword by anonymous auth by * none
access to dn.children="ou=people,dc=test" by dn.exact="cn=blind,dc=test" none by users read by anonymous auth
access to * by users read by anonymous auth
overlay ppolicy
ppolicy_default cn=policy,dc=test
"""


class Slapd(Directory):
    """Locks an account after three wrong passwords. Of its service accounts, cn=limited gets one entry of each search,
    and cn=blind sees no people."""

    manager = ("cn=root,dc=test", "secret")

    def __init__(self, directory, **kwargs):
        super().__init__("slapd", directory, **kwargs)
        self.url, self.ldaps_url = f"ldap://{self.address}", f"ldaps://{self.host}:{self._ports.take()}"
        (directory / "db").mkdir()
        (directory / "slapd.conf").write_text(
            SLAPD_CONF.format(certificate=self.certificate, key=self.key, directory=directory)
        )
        self.settings = {
            "ldap_servers": self.ldaps_url,
            "ldap_base": "dc=test",
            "ldap_bind_dn": "cn=service,dc=test",
            "ldap_bind_password": SERVICE_PASSWORD,
            "ldap_ca_file": self.authority.certificate,
        }

    def _command(self):
        return [machine.require_program("slapd"), "-f", "slapd.conf", "-h", f"{self.url} {self.ldaps_url}", "-d", "0"]

    def fill(self):
        self.add("dc=test", objectClass="domain", dc="test")
        self.add(
            "cn=policy,dc=test",
            objectClass=["device", "pwdPolicy"],
            cn="policy",
            pwdAttribute="userPassword",
            pwdLockout="TRUE",
            pwdMaxFailure=3,
            pwdMaxAge=86400,
        )
        for unit in ("people", "groups"):
            self.add(f"ou={unit},dc=test", objectClass="organizationalUnit", ou=unit)
        for name in ("service", "limited", "blind"):
            kinds = ["organizationalRole", "simpleSecurityObject"]
            self.add(f"cn={name},dc=test", objectClass=kinds, cn=name, userPassword=SERVICE_PASSWORD)
        return self

    def add_person(self, name):
        dn = f"uid={name},ou=people,dc=test"
        self.add(dn, objectClass="inetOrgPerson", uid=name, cn=name.title(), sn=name, userPassword=user_password(name))
        return dn

    def add_group(self, name, *members):
        dn = f"cn={name},ou=groups,dc=test"
        self.add(dn, objectClass="groupOfNames", cn=name, member=["cn=service,dc=test", *members])  # it needs one
        return dn


class Samba(Directory):
    """A domain controller. It needs root, and the ports 389 and 636."""

    BASE = "DC=corp,DC=example,DC=test"
    url = "ldaps://127.0.0.1"
    manager = ("Administrator@corp.example.test", "Password of the manager 1")

    def __init__(self, directory):
        super().__init__("samba", directory)
        options = [
            "interfaces=lo",
            "bind interfaces only=yes",
            "vfs objects=dfs_samba4 acl_xattr xattr_tdb",
            "server services=ldap",
        ]
        result = subprocess.run(
            [
                *(machine.require_program("samba-tool"), "domain", "provision", f"--targetdir={directory / 'domain'}"),
                *("--realm=CORP.EXAMPLE.TEST", "--domain=CORP", "--host-name=dc", "--server-role=dc"),
                f"--adminpass={self.manager[1]}",
                *(f"--option={option}" for option in options),
            ],
            capture_output=True,
            text=True,
        )
        assert result.returncode == 0, result.stdout + result.stderr
        self.settings = {
            "ldap_servers": self.url,
            "ldap_preset": "active-directory",
            "ldap_base": self.BASE,
            "ldap_bind_dn": "reader@corp.example.test",
            "ldap_bind_password": user_password("reader"),
            "ldap_ca_file": self.authority.certificate,
        }

    def _command(self):
        options = [
            f"tls keyfile={self.key}",
            f"tls certfile={self.certificate}",
            "tls cafile=",
            f"pid directory={self.directory}",
        ]
        file = self.directory / "domain/etc/smb.conf"
        return [
            machine.require_program("samba"),
            "-i",
            "-M",
            "single",
            "-s",
            file,
            *(f"--option={option}" for option in options),
        ]

    def fill(self):
        self.add_person("reader")
        return self

    def add_person(self, name):
        dn = f"CN={name},CN=Users,{self.BASE}"
        self.add(
            dn,
            objectClass="user",
            sAMAccountName=name,
            displayName=name.title(),
            userAccountControl=512,
            unicodePwd=f'"{user_password(name)}"'.encode("utf-16-le"),
        )
        return dn

    def add_group(self, name, *members):
        dn = f"CN={name},CN=Users,{self.BASE}"
        self.add(dn, objectClass="group", sAMAccountName=name, member=list(members))
        return dn
