"""Each library installs with the lines of the pages, from a release directory and from Git, and follows changes."""

import re

import pytest

from harness import ROOT
from harness.conformance.install_lines import CONNECT, HEADINGS, blocks, write_program
from harness.installation import Newcomer

pytestmark = pytest.mark.long

POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
<modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>example</artifactId><version>1</version>
{}</project>
"""
RUN_WITH_MAVEN = """mvn --batch-mode --quiet --strict-checksums dependency:build-classpath -Dmdep.outputFile=classpath
CONFIG_CENTER_SERVER=http://127.0.0.1:8848 java -cp "$(cat classpath)" Main.java"""


def readme_blocks(directory: str) -> list[str]:
    return [text for _, text in blocks(f"clients/{directory}/README.md", "Install")]


@pytest.mark.parametrize("language", HEADINGS)
def test_installs_from_the_release_directory(with_release: Newcomer, language: str) -> None:
    install, start = write_program(language, with_release.project)
    with_release.runs(install)
    with_release.sees_changes(start)


def test_maven_finds_the_library_and_the_starter(with_release: Newcomer) -> None:
    write_program("java", with_release.project)
    for section in ("Spring Boot", "Java"):
        (with_release.project / "pom.xml").write_text(POM.format(blocks(CONNECT, section)[0][1]))
        with_release.runs(RUN_WITH_MAVEN.splitlines()[0])
    with_release.sees_changes(RUN_WITH_MAVEN)


@pytest.mark.parametrize("directory", [*HEADINGS, "java/spring-boot-starter"])
def test_readme_has_the_line_of_connect(directory: str) -> None:
    [line] = [line for line in readme_blocks(directory)[0].splitlines() if "RELEASES" in line]
    assert line in (ROOT / CONNECT).read_text()


@pytest.mark.parametrize("language", HEADINGS)
def test_installs_from_git(with_git: Newcomer, language: str) -> None:
    install, start = write_program(language, with_git.project)
    from_release, from_git, *_ = readme_blocks(language)
    if language == "cpp":
        file = with_git.project / "CMakeLists.txt"
        file.write_text(re.sub(r"FetchContent_Declare.*\n", from_git, file.read_text()))
    elif language == "java":
        (with_git.project / "pom.xml").write_text(POM.format(from_release.partition("</repositories>")[2]))
        install, start = from_git, RUN_WITH_MAVEN
    else:
        assert from_release in install
        install = install.replace(from_release, from_git)
    with_git.runs(install)
    with_git.sees_changes(start)
