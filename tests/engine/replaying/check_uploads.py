"""check_uploads.py PARTITA [TEST...]: a result of CI is read on another computer.

Each computer has its own checkout, home and cache of the loader, and is deleted after its job. Only
the directory `upload` passes from one to the next; see docs/guide/ci.md.
"""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import unittest

from case import PARTITA, Case
from cluster_case import write
from seeds import with_seed

SHOP = """#include <assert.h>
#include <pthread.h>
_Atomic int visitors;
void* visit(void* unused) { visitors = visitors + 1; return unused; }
int main(void) {
    pthread_t threads[2];
    for (int index = 0; index < 2; ++index) pthread_create(&threads[index], 0, visit, 0);
    for (int index = 0; index < 2; ++index) pthread_join(threads[index], 0);
    assert(visitors == 2);
}"""
GO_TEST = """package shop
import ("sync/atomic"; "testing")
func TestVisits(t *testing.T) {
    var visitors atomic.Int32
    done := make(chan bool)
    visit := func() { visitors.Store(visitors.Load() + 1); done <- true }
    go visit(); go visit(); <-done; <-done
    if visitors.Load() != 2 { t.Fatal("a visit is lost") }
}"""
PRIVATE_MOUNTS = ["unshare", "--map-root-user", "--mount", "sh", "-ec"]
# ldconfig also writes to /var/cache.
MAKE_CACHE = 'mount -t tmpfs none /var/cache; /sbin/ldconfig -X -C "$HOME/ld.so.cache" "$HOME"'
USE_CACHE = 'mount --bind "$HOME/ld.so.cache" /etc/ld.so.cache; exec "$@"'
CORPUS = "--corpus=upload/partita.db"
SEARCH = "--seed=1", "--jobs=1", "--trials=100", CORPUS


class Computers(Case):
    def setUp(self):
        super().setUp()
        probe = [*PRIVATE_MOUNTS, "mount -t tmpfs none /var/cache"]
        if subprocess.run(probe, capture_output=True).returncode != 0:
            self.skipTest("this computer does not allow a mount namespace")
        os.mkdir("upload")
        self.environment = dict(os.environ)

    def execute(self, *command, code=0):
        result = subprocess.run(command, env=self.environment, capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout

    def partita(self, *words, code=0):
        return self.execute(*PRIVATE_MOUNTS, USE_CACHE, "sh", PARTITA, *with_seed(words),
                            code=code)

    @contextlib.contextmanager
    def computer(self, name, path, is_reproducible=False):
        home = pathlib.Path(name).resolve()
        checkout = home / path
        checkout.mkdir(parents=True)
        os.rename("upload", checkout / "upload")
        self.environment.update(HOME=str(home), XDG_CACHE_HOME=str(home / ".cache"),
                                PWD=str(checkout))
        with contextlib.chdir(checkout):
            self.execute("cc", "-shared", write(f"{home}/unrelated.c", "int unused;"), "-o",
                         home / f"lib{name}.so")
            self.execute(*PRIVATE_MOUNTS, MAKE_CACHE)
            self.assertIn(f"lib{name}.so".encode(), (home / "ld.so.cache").read_bytes())
            flags = [f"-ffile-prefix-map={checkout}=."] if is_reproducible else []
            self.execute("cc", "-g", "-pthread", *flags, write("shop.c", SHOP), "-o", "shop")
            write("night.campaign", "explore --seeds 1..2 --trials 100 -- ./shop")
            write("go.mod", "module shop", "go 1.19")
            write("tests/shop_test.go", GO_TEST)
            yield
        os.rename(checkout / "upload", "upload")
        shutil.rmtree(home)

    def assert_explains(self, *evidence):
        entry = json.loads(self.partita("corpus", "list", CORPUS, "--json"))[0]
        text = " ".join(self.partita("why", entry["id"], CORPUS, code=1).split())
        for each in evidence:
            self.assertIn(each, text)

    def test_why_explains_the_result_of_a_search(self):
        with self.computer("runner", "work/shop/shop"):
            self.partita("explore", *SEARCH, "--", "./shop", code=1)
        with self.computer("laptop", "project"):
            self.assert_explains("visitors == 2", "shop.c:4")

    def test_shards_merge_and_why_explains_their_result(self):
        # Shards must test equal files, but debug information has the path of the checkout.
        for number, path in (1, "work/shop/shop"), (2, "builds/7"):
            with self.computer(f"runner{number}", path, is_reproducible=True):
                self.partita("campaign", "shard", "night.campaign", "--jobs=1",
                             f"--shard={number}/2", f"--out=upload/{number}.db")
        with self.computer("laptop", "project"):
            self.partita("campaign", "merge", "upload/1.db", "upload/2.db",
                         "--out=upload/partita.db")
            self.assert_explains("visitors == 2", "shop.c:4")

    def test_why_explains_the_result_of_a_suite_after_print_has_built_it(self):
        # A shared cache spares each computer the build of Go's library.
        self.environment["GOCACHE"] = self.execute("go", "env", "GOCACHE").strip()
        command = "--", "go", "test", "./tests"
        with self.computer("runner", "work/shop/shop"):
            self.partita("test", *SEARCH, *command, code=1)
        with self.computer("laptop", "project"):
            self.partita("test", *SEARCH, "--print", *command)
            self.assert_explains("a visit is lost", "shop_test.go:6")


if __name__ == "__main__":
    unittest.main()
