"""Gets the sources of the subjects from Debian, and builds them with all their mutants."""

import hashlib
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from mutating import ENCODING, BadInput, mutated
from subjects import SUBJECTS, Subject

ROOT = SUBJECTS.parents[2]
BUILT = ROOT / "build" / "bugs"
SOURCES = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "partita-tools/sources"
SUITE = "bookworm"  # on any Debian, because the edits fit one version


def output_of(*command: str | Path, folder: Path | None = None, **variables: str) -> str:
    result = subprocess.run(command, cwd=folder, env=os.environ | variables, text=True,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT)
    if result.returncode != 0:
        raise BadInput(f"{' '.join(map(str, command))} has failed:\n{result.stdout}")
    return result.stdout


def download(subject: Subject, folder: Path, unpacked: Path) -> None:
    """From this computer's mirror, with lists of its own: that needs no root and no `deb-src`."""
    query = "apt-get", "indextargets", "--format", "$(REPO_URI)"
    # Many images have no package lists, and so no labels.
    mirrors = output_of(*query, "Label: Debian") or output_of(*query, "--no-release-info")
    if not mirrors:
        raise BadInput("apt knows no mirror of Debian")
    (folder / "lists" / "partial").mkdir(parents=True)
    sort = "deb" if subject.is_interpreted else "deb-src"
    (folder / "sources.list").write_text(f"{sort} {mirrors.split()[0]} {SUITE} main\n")
    apt = ["apt-get", f"-oDir::Etc::SourceList={folder}/sources.list", "-oDir::Etc::SourceParts=-",
           f"-oDir::State::Lists={folder}/lists", f"-oDir::Cache={folder}"]
    output_of(*apt, "update")
    verb = ["download"] if subject.is_interpreted else ["source", "--download-only"]
    output_of(*apt, *verb, f"{subject.source}/{SUITE}", folder=folder)
    suffix = "-*.deb" if subject.is_interpreted else ".orig.tar.?z"
    archive = next(folder.glob(f"{subject.source}_{subject.version}{suffix}"), None)
    if archive is None:
        raise BadInput(f"Debian's {SUITE} has no {subject.source} {subject.version}")
    if subject.is_interpreted:
        output_of("dpkg-deb", "--extract", archive, unpacked)
    else:
        output_of("tar", "xf", archive, "--strip-components=1", folder=unpacked)


def original_source(subject: Subject) -> Path:
    """Without Debian's patches, which change with each security update."""
    source = SOURCES / f"{subject.source}-{subject.version}"
    if not source.exists():
        SOURCES.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=SOURCES) as name:
            unpacked = Path(name) / "unpacked"
            unpacked.mkdir()
            download(subject, Path(name), unpacked)
            unpacked.rename(source)
    return source


def mutated_source(subject: Subject, root: Path, header: str) -> Path:
    """Writes only the files that differ, so that the next build is short."""
    original = original_source(subject)
    source = root / "sources" / original.name
    if not source.exists():
        shutil.copytree(original, source, symlinks=True)
    for name in sorted({edit.file for edit in subject.edits} | {
            str(it.relative_to(original)) for it in original.rglob("*") if it.is_file()}):
        text = (original / name).read_bytes().decode(ENCODING)
        edits = [it for it in subject.edits if it.file == name]
        content = ((header if edits else "") + mutated(text, edits)).encode(ENCODING)
        if not (source / name).exists() or (source / name).read_bytes() != content:
            (source / name).write_bytes(content)
    return source


def folder_of(subject: Subject, root: Path = BUILT) -> Path:
    """Has the subject's files and programs. Its searches run there."""
    return root / "subjects" / subject.name


def build(subject: Subject, root: Path = BUILT, header: str = "") -> None:
    """Each file that has an edit begins with the header."""
    folder = folder_of(subject, root)
    shutil.copytree(subject.folder, folder, dirs_exist_ok=True)
    if (folder / "Makefile").exists():
        source = str(mutated_source(subject, root, header)) if subject.source else ""
        output_of("make", folder=folder, SOURCE=source, COMMON=str(SUBJECTS / "common"))


def protocols_of(program: Path) -> Path:
    """The executable with the subjects that are actors, for that build of Partita."""
    return BUILT / "protocols" / hashlib.sha256(bytes(program)).hexdigest()[:8] / "protocols"


def build_protocols(program: Path) -> None:
    """The program is in `bin` of an installation or of a build directory."""
    folder, prefix = protocols_of(program).parent, program.parents[1]
    if (prefix / "cmake_install.cmake").exists():
        output_of("cmake", "--install", prefix, "--prefix", folder / "partita")
        prefix = folder / "partita"
    package = next(prefix.glob("lib*/**/cmake/partita"), None)
    if package is None:
        raise BadInput(f"{program} has no libraries next to it, which the bugs of actors need")
    output_of("cmake", "-S", SUBJECTS, "-B", folder, "-GNinja", f"-Dpartita_DIR={package}",
              "-DCMAKE_CXX_FLAGS=-O1", "-DCMAKE_CXX_COMPILER_LAUNCHER=ccache")
    output_of("cmake", "--build", folder)
