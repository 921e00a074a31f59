"""check_followed.py PARTITA [TEST...]: the runners of the line `tests`; see docs/programs/calls.md.

Each project has the tests `buy` and `sell`, which fetch the page of that name from `shop`.
"""
import os
import subprocess
import unittest

from check_runners import maven_project
from cluster_case import write
from image_case import ImageCase, program, script

SHOP = """import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        print(self.path[1:], flush=True)
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("", 80), Handler).serve_forever()"""
FETCH = "busybox wget -q -O /dev/null http://shop/"
PYTEST = f"""import os
def test_buy(): assert os.system("{FETCH}buy") == 0
def test_sell(): assert os.system("{FETCH}sell") == 0"""
JAVASCRIPT = f"""
it("buy", () => {{ execSync("{FETCH}buy"); }});
it("sell", () => {{ execSync("{FETCH}sell"); }});"""
REQUIRE = 'const { execSync } = require("node:child_process");'


class FollowedCase(ImageCase):
    def shop(self, *lines):
        write("shop.py", SHOP)
        return self.cluster("user: root", "node shop: python3 shop.py", *lines)

    def pages(self, cluster, *options):
        lines = self.lines(cluster, *options)
        return [it.split()[1] for it in lines if it in ("shop buy", "shop sell")]

    def check(self, command, name_of_sell, *lines):
        """Each test runs twice, even if the runner has a cache, and one can run alone."""
        cluster = self.shop(f"tests e2e: {command}", *lines)
        self.assertEqual(sorted(self.pages(cluster, "--twice")), ["buy", "buy", "sell", "sell"])
        self.assertEqual(self.pages(cluster, f"--set=only-test={name_of_sell}"), ["sell", "sell"])
        return cluster


class Pytest(FollowedCase):
    def test_the_contract(self):
        write("test_shop.py", PYTEST)
        cluster = self.check("/usr/bin/python3 -m pytest", "test_shop.py::test_sell")
        self.assertIn('there is no test "x"',
                      self.text("run", cluster, "--set=only-test=x", code=4))
        self.text("run", cluster, "--set=only-test=x", "--with=fault kill shop", code=4)

    def test_a_script_keeps_its_arguments_even_if_one_names_a_runner(self):
        os.chmod(write("e2e.sh", "#!/bin/sh", f"test $# = 1 && {FETCH}buy"), 0o755)
        self.assertEqual(self.pages(self.shop("tests: ./e2e.sh pytest")), ["buy", "buy"])

    def test_the_variables_of_the_command_stay(self):
        write("lib/helper.py", "")
        write("test_shop.py", "import helper", PYTEST)
        self.check("env PYTHONPATH=lib /usr/bin/python3 -m pytest", "test_shop.py::test_sell")

    def test_a_script_that_starts_the_runner_is_one_test(self):
        write("test_shop.py", PYTEST)
        cluster = self.shop("tests: sh -c '/usr/bin/python3 -m pytest'")
        self.assertEqual(len(self.pages(cluster)), 4)
        self.assertIn("a runner that Partita knows",
                      self.refusal("run", cluster, "--set=only-test=x"))

    def test_tests_that_all_skip_themselves_never_hold(self):
        write("test_shop.py", "import os, pytest",
              f'def test_buy(): os.system("{FETCH}buy"); pytest.skip()')
        self.assertIn("has skipped test_shop.py::test_buy",
                      self.text("run", self.shop("tests: /usr/bin/python3 -m pytest"), code=4))


class Go(FollowedCase):
    def setUp(self):
        super().setUp()
        write("go.mod", "module shop", "go 1.19")
        for name in "buy", "sell":
            # On the real computer, TestMain would leave its file.
            write(f"{name}/a_test.go", f"""package {name}
import ("os"; "os/exec"; "testing")
func TestMain(m *testing.M) {{ os.WriteFile("ran", nil, 0o644); os.Exit(m.Run()) }}
func Test{name.title()}(t *testing.T) {{
    if exec.Command("sh", "-c", "{FETCH}{name}").Run() != nil {{ t.Fail() }}
}}""")

    def test_the_tests_are_built_but_not_run_on_this_computer(self):
        cluster = self.check("go test ./...", "TestSell")
        self.assertFalse(os.path.exists("buy/ran"))
        self.assertIn("holds", self.text("explore", cluster, "--trials=5", "--no-save"))

    def test_two_commands_can_build_one_package_differently(self):
        write("buy/b_test.go", "//go:build broken", "", "package buy", 'import "testing"',
              "func TestBroken(t *testing.T) { t.Fail() }")
        cluster = self.shop("tests a: go test -tags=broken ./buy", "tests b: go test ./buy")
        self.assertIn("TestBroken", self.text("run", cluster, code=4))

    def test_a_search_counts_the_subtests_that_are_skipped(self):
        write("buy/b_test.go", "package buy", 'import "testing"',
              'func TestMore(t *testing.T) { t.Run("part", (*testing.T).SkipNow) }')
        self.assertIn("skipped even without a fault: 1", self.text(
            "explore", self.shop("tests: go test ./..."), "--trials=5", "--no-save"))

    def test_an_error_of_the_build_is_bad_input(self):
        write("buy/b_test.go", "package buy", "func {")
        self.assertIn("could not build", self.refusal("run", self.shop("tests: go test ./...")))

    def test_an_image_can_have_a_test_program(self):
        os.rename("sell/a_test.go", "sell/b_test.go")
        write("sell/c_test.go", "package sell", 'import ("os/exec"; "testing")',
              f'func TestBuy(*testing.T) {{ exec.Command("sh", "-c", "{FETCH}buy").Run() }}')
        subprocess.run(["go", "test", "-c", "-o", "e2e", "./sell"], check=True,
                       env={**os.environ, "CGO_ENABLED": "0"})
        self.check("e2e", "TestSell", "image e2e: " + self.image(program("bin/e2e", "e2e")))


class Cargo(FollowedCase):
    def test_the_contract(self):
        write("Cargo.toml", "[package]", 'name = "shop"', 'version = "0.1.0"', 'edition = "2021"')
        write("src/lib.rs", *(
            f'#[test] fn {it}() {{ assert!(std::process::Command::new("sh").args(["-c", '
            f'"{FETCH}{it}"]).status().unwrap().success()) }}' for it in ("buy", "sell")))
        self.check("cargo test --offline", "sell")


class Native(FollowedCase):
    def test_googletest(self):
        write("shop.cpp", "#include <gtest/gtest.h>", *(
            f'TEST(Shop, {it}) {{ EXPECT_EQ(system("{FETCH}{it}"), 0); }}'
            for it in ("buy", "sell")))
        subprocess.run("g++ shop.cpp -lgtest_main -lgtest -o e2e".split(), check=True)
        self.check("./e2e --gtest_brief=1", "Shop.sell")

    def test_ctest(self):
        write("CTestTestfile.cmake", *(f"add_test({it} {FETCH}{it})" for it in ("buy", "sell")))
        self.check("ctest", "sell")


class Maven(FollowedCase):
    def test_the_contract(self):
        command = maven_project([("junit", "junit", "4.x")])
        tests = (f"""@org.junit.Test public void {it}() throws Exception {{
                     new java.net.URL("http://shop/{it}").openStream().close(); }}"""
                 for it in ("buy", "sell"))
        write("src/test/java/ShopTest.java", "public class ShopTest {",
              'static { new java.io.File("loaded").mkdir(); }', *tests, "}")
        self.check(" ".join(command), "ShopTest.sell")
        self.assertFalse(os.path.exists("loaded"))


class RSpec(FollowedCase):
    def setUp(self):
        super().setUp()
        write("spec/shop_spec.rb", 'RSpec.describe "shop" do', *(
            f'it("{it}") {{ expect(system("{FETCH}{it}")).to be true }}'
            for it in ("buy", "sell")), "end")

    def test_the_contract(self):
        self.check("rspec", "spec/shop_spec.rb::shop sell")

    def test_an_image_gets_the_plugin_and_the_project_gets_no_file(self):
        folders = [it for it in ("/usr", "/lib", "/lib64") if os.path.exists(it)]
        image = self.image(script("entrypoint.sh", 'exec "$@"'), Entrypoint=["/entrypoint.sh"])
        self.check("/usr/bin/rspec", "spec/shop_spec.rb::shop sell", "image e2e: " + image,
                   *(f"mount e2e: {it} {it} --read-only" for it in folders),
                   "mount e2e: . /project --read-only", "container e2e: --workdir=/project")
        self.assertFalse(os.path.exists(".partita"))


class NodeTest(FollowedCase):
    def test_the_script_of_a_package_is_followed(self):
        write("package.json", '{"scripts": {"test": "node --test"}}')
        write("shop.test.js", REQUIRE, 'const { it } = require("node:test");', JAVASCRIPT,
              'require("node:assert").equal(process.env.npm_package_name, "shop");')
        # Debian's Node.js comes without npm. This one only starts the shell for the script.
        os.chmod(write("npm", "#!/bin/sh", "for last; do :; done",
                       'npm_package_name=shop exec "${last#--script-shell=}"'), 0o755)
        self.check("./npm test", "shop.test.js::sell")


class PackageCase(FollowedCase):
    def setUp(self):
        if "PARTITA_NODE_MODULES" not in os.environ:
            self.skipTest("tools/try_runners installs this runner")
        super().setUp()
        os.symlink(os.environ["PARTITA_NODE_MODULES"], "node_modules")


class Jest(PackageCase):
    def test_the_contract(self):
        write("package.json", '{"scripts": {"test": "jest"}}')
        write("shop.test.js", REQUIRE, JAVASCRIPT)
        self.check("npm test", "shop.test.js::sell")


class Vitest(PackageCase):
    def test_the_contract(self):
        write("package.json", '{"scripts": {"test": "vitest run"}}')
        write("shop.test.mjs", 'import { execSync } from "node:child_process";',
              'import { it } from "vitest";', JAVASCRIPT)
        self.check("npm test", "shop.test.mjs::sell")


if __name__ == "__main__":
    unittest.main()
