"""check_runners.py PARTITA [TEST...]: the contract of entrances/suites/runners/runner.hpp.

Each class has one project with the same tests, as far as its runner can express them:

    pass      passes, and needs a fixture
    pass more has a name that begins with that of another test, and odd characters
    fail      fails
    skip      is skipped
    expected  fails as expected
    retry     fails at its first attempt, and may be repeated
    dollar    changes a variable, so that `euro` then fails
    sleep     sleeps for 10 ms where it should wait for a thread or for I/O

Debian's Jest needs Debian's Node.js, which is old, and it has no Vitest. tools/try_runners installs
both from npm, and passes their directory in PARTITA_NODE_MODULES. It also runs NewNode.
"""
import os
import subprocess
import unittest
import unittest.mock

from cluster_case import write
from suite_case import SuiteCase

STATUSES = {"pass": "stable", "pass more": "stable", "fail": "always failing", "skip": "skipped",
            "expected": "stable", "retry": "flaky", "dollar": "stable", "euro": "always failing",
            "sleep": "stable"}
ODD = "pass (1+1) [\"é\"] $x"
# On Linux it records its variables in the directory of its argument. Later it compares them.
VARIABLES_SCRIPT = r"""BEGIN {
    while ((getline line < (ARGV[1] "/expected")) > 0) {
        name = substr(line, 1, index(line, "=") - 1)
        value = substr(line, length(name) + 2)
        if (!(name in ENVIRON) || (value != "" && ENVIRON[name] != value)) {
            print "missing:", line > "/dev/stderr"
            exit 1
        }
    }
    for (name in ENVIRON) {
        if (ENVIRON[name] !~ /\n/) print name "=" ENVIRON[name] > (ARGV[1] "/native")
    }
}"""


class RunnerCase(SuiteCase):
    READS_ERRORS = True

    def check(self, command, only_sleep, names, statuses=None):
        """`names` maps the tests above to their rows. The command `only_sleep` selects one."""
        tests = self.search("--once", "--", *command, code=1)
        expected = {**STATUSES, **(statuses or {})}
        self.assert_statuses(tests, {row: expected[it] for it, row in names.items()})
        [failure] = tests[names["euro"]]["failures"]
        self.assertEqual(len(failure["other_tests"]), 1)
        self.assertTrue(names["dollar"].endswith(failure["other_tests"][0]))
        native = subprocess.run(failure["on_linux"], shell=True, capture_output=True, text=True)
        self.assertNotEqual(native.returncode, 0, native.stdout + native.stderr)
        self.assertIn("USD", native.stdout + native.stderr)
        if self.READS_ERRORS:
            self.assertIn("USD", failure["because"])
        for each in "fail", "euro":
            self.assert_replays(tests[names[each]])
        if only_sleep is not None:
            tests = self.search("--", *only_sleep, code=1, trials=2000)
            self.assert_statuses(tests, {names["sleep"]: "flaky"})
        # Last, because it leaves files.
        self.assertNotEqual(subprocess.run(command, capture_output=True).returncode, 0)

    def check_contained(self, *command, code=0):
        """The tests of the command create the file `ran`, which only a trial may see."""
        if code == 2:
            self.partita("test", "--once", "--", *command, code=2)
        else:
            self.search("--once", "--no-save", "--", *command, code=code)
        self.assertFalse(os.path.exists("ran"))

    def check_variables(self, command, *names):
        """The tests of the command run variables.awk. On Linux, they must get these names."""
        write("variables.awk", VARIABLES_SCRIPT)
        subprocess.run(command, check=True, capture_output=True)
        with open("native") as file:
            native = dict(it.rstrip("\n").split("=", 1) for it in file)
        added = {name: value for name, value in native.items()
                 if os.environ.get(name) != value and name not in ("_", "PWD", "OLDPWD", "SHLVL")}
        self.assertLessEqual(set(names), set(added))
        # A path differs in a trial, and Maven names the options that Partita adds.
        write("expected", *(f"{name}={'' if '/' in value else value}"
                            for name, value in added.items() if name != "MAVEN_CMD_LINE_ARGS"))
        return self.search("--once", "--", *command, code=0)


class Starters(RunnerCase):
    def test_the_name_of_a_runner_may_be_a_mere_argument(self):
        write("Makefile", "pytest jest:", "\ttouch ran")
        write("run.sh", "touch ran")
        write("run.js", 'require("fs").writeFileSync("ran", "");')
        for each in "make pytest", "sh run.sh rspec", "node run.js --test", "node run.js jest":
            with self.subTest(each):
                self.check_contained(*each.split())

    def test_the_tests_have_the_variables_of_the_tools_before_their_runner(self):
        write("test_shop.py", "import os", "def test_buy(): assert os.environ['SHOP'] == 'open'")
        tests = self.search("--once", "--", *"timeout 600 env SHOP=open /usr/bin/python3 -X utf8 -m"
                            " pytest -- test_shop.py".split(), code=0)
        self.assert_statuses(tests, {"test_shop.py::test_buy": "stable"})


class Go(RunnerCase):
    def test_a_program_that_would_start_the_tests_is_refused(self):
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", 'package shop; import ("os"; "testing")',
              'func TestAll(*testing.T) { os.Create("ran") }')
        self.check_contained("go", "test", "-exec", "env", "./...", code=2)

    def test_the_tests_have_what_go_gives_them(self):
        write("go.mod", "module shop", "go 1.19")
        for each in "a", "b":
            write(each + "/shop_test.go", """package shop
import ("os/exec"; "testing")
var Version string
func TestAll(t *testing.T) {
    output, err := exec.Command("awk", "-f", "../variables.awk", "..").CombinedOutput()
    if err != nil || Version != "1" { t.Fatal(Version, string(output)) }
}""")
        write("b/version_test.go", "package shop", 'func init() { Version = "1" }')
        with unittest.mock.patch.dict(os.environ, GOFLAGS="-p=1 -ldflags=-X=shop/a.Version=1"):
            self.check_variables(["go", "test", "./..."], "PATH")

    def test_the_contract(self):
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", """package shop
import ("os"; "testing")
var currency string
func TestMain(m *testing.M) { currency = "EUR"; os.Exit(m.Run()) }
func TestPass(t *testing.T) { if currency == "" { t.Fail() } }
func TestPass_é(t *testing.T) {
    t.Run("a (b)", func(t *testing.T) { t.Log("\\n--- FAIL: TestX (1s)") })
}
func TestFail(t *testing.T) { t.Run("a", (*testing.T).Fail) }
func TestSkip(t *testing.T) { t.Skip() }
func TestDollar(*testing.T) { currency = "USD" }
func TestEuro(t *testing.T) { if currency != "EUR" { t.Fatal(currency) } }""")
        self.check(["go", "test", "./..."], None, {
            "pass": "TestPass", "pass more": "TestPass_é", "fail": "TestFail", "skip": "TestSkip",
            "dollar": "TestDollar", "euro": "TestEuro"})


class Pytest(RunnerCase):
    def test_the_contract(self):
        write("test_shop.py", """import pytest
state = {"currency": "EUR", "attempts": 0}
@pytest.fixture(scope="session")
def shop(): return "open"
def test_pass(shop): assert shop == "open"
@pytest.mark.parametrize("word", ["a::b [c]"])
def test_pass_more(word): pass
def test_fail(): assert False
@pytest.mark.skip
def test_skip(): pass
@pytest.mark.xfail(strict=True)
def test_expected(): assert False
@pytest.mark.flaky(reruns=2)
def test_retry():
    state["attempts"] += 1
    assert state["attempts"] > 1
def test_dollar(): state["currency"] = "USD"
def test_euro(): assert state["currency"] == "EUR"
""")
        names = {it: "test_shop.py::test_" + it for it in STATUSES if it != "sleep"}
        names["pass more"] = "test_shop.py::test_pass_more[a::b [c]]"
        self.check(["/usr/bin/python3", "-m", "pytest", "test_shop.py"], None, names,
                   {"expected": "skipped"})

    def test_only_the_whole_command_must_reach_a_threshold_of_coverage(self):
        write("shop.py", "def buy():", "    return 1", "def sell():", "    return 2")
        write("test_shop.py", "import shop", "def test_buy(): shop.buy()",
              "def test_sell(): shop.sell()")
        command = ["/usr/bin/python3", "-m", "pytest", "--cov=shop", "--cov-fail-under=100"]
        self.search("--", *command, code=0, trials=10)
        tests = self.search("--once", "--", *command, "-k", "buy", code=1)
        self.assert_statuses(tests, {"test_shop.py::test_buy": "stable", "*": "always failing"})

    def test_a_skipped_subtest_does_not_skip_its_test(self):
        # The fixture `subtests` of pytest 9 sends this report.
        write("test_shop.py", "import pytest", "def test_buy(request):",
              "    request.node.ihook.pytest_runtest_logreport(report=pytest.TestReport(",
              "        request.node.nodeid, request.node.location, {}, 'skipped', ('a', 1, 'no'),",
              "        'call', context='on Windows'))")
        self.assert_statuses(self.search("--once", "--", "/usr/bin/python3", "-m", "pytest",
                                         code=0), {"test_shop.py::test_buy": "stable"})

    def test_a_skipped_test_gets_no_fixture(self):
        write("test_shop.py", "import pytest, time", "@pytest.fixture(scope='session')",
              "def database():", "    while True: time.sleep(1)",
              "@pytest.mark.skipif(True, reason='none')", "def test_query(database): pass",
              "def test_other(): pass")
        self.search("--", "/usr/bin/python3", "-m", "pytest", code=0, trials=10)


class Cargo(RunnerCase):
    def test_no_option_defeats_the_listing(self):
        write("Cargo.toml", "[package]", 'name = "shop"', 'version = "0.1.0"',
              "[[test]]", 'name = "own"', "harness = false")
        write("src/main.rs", "fn main() {}", '#[test] fn buy() { std::fs::write("ran", ""); }')
        write("tests/own.rs", 'fn main() { std::fs::write("ran", ""); }')
        runner = f"target.{os.uname().machine}-unknown-linux-gnu.runner='env'"
        self.check_contained("cargo", "test", "--offline", "--config", runner, "--", "--", "buy")

    def test_a_test_may_compare_its_directory_with_a_compiled_path(self):
        write("Cargo.toml", "[package]", 'name = "shop"', 'version = "0.1.0"')
        write("src/main.rs", "fn main() {}", "#[test] fn other() {}", "#[test] fn here() {",
              'assert!(std::env::current_dir().unwrap().as_os_str() == env!("CARGO_MANIFEST_DIR"))',
              "}")
        self.search("--", "cargo", "test", "--offline", code=0, trials=10)

    def test_the_contract(self):
        write("Cargo.toml", "[package]", 'name = "shop"', 'version = "0.1.0"', 'edition = "2021"')
        write("src/lib.rs", """
#[cfg(test)] static CURRENCY: std::sync::Mutex<&str> = std::sync::Mutex::new("EUR");
#[test] fn pass() {}
#[test] fn pass_more() {}
#[test] fn fail() { panic!() }
#[test] #[ignore] fn skip() {}
#[test] #[should_panic] fn expected() { panic!() }
#[test] fn dollar() { *CURRENCY.lock().unwrap() = "USD" }
#[test] fn euro() { assert_eq!(*CURRENCY.lock().unwrap(), "EUR") }""")
        self.check(["cargo", "test", "--offline", "--", "--test-threads=1"], None, {
            it: "shop::" + it.replace(" ", "_") for it in STATUSES if it not in ("retry", "sleep")})
        write(".cargo/config.toml", "[env]", 'RUST_TEST_THREADS = "1"', 'SHOP = "open"')
        write("src/lib.rs", '#[test] fn a() { std::env::var("SHOP").unwrap(); }',
              "#[test] fn b() {}")
        self.search("--no-save", "--corpus=none.db", "--", "cargo", "test", "--offline", code=0,
                    trials=20)
        self.assertEqual(self.result["overlap_trials"], 0)

    def test_the_tests_have_what_cargo_gives_them(self):
        write("Cargo.toml", "[package]", 'name = "my-shop"', 'version = "1.2.3"',
              'description = "it\'s $open"')
        write("src/main.rs", "fn main() {}", "#[test] fn unit() {}")
        write("tests/all.rs", '#[test] fn all() { assert!(std::process::Command::new("awk")',
              '.args(&["-f", "variables.awk", "."]).status().unwrap().success()) }')
        self.check_variables(["cargo", "test", "--offline"], "CARGO_PKG_VERSION_MAJOR")
        write("tests/all.rs", "#[test] fn all() {",
              'assert!(std::env::var("LD_LIBRARY_PATH").unwrap().ends_with(":/own")) }')
        self.search("--once", "--env=LD_LIBRARY_PATH=/own", "--", "cargo", "test", "--offline",
                    code=0)

    def test_examples_in_the_documentation_are_tests(self):
        write("Cargo.toml", "[package]", 'name = "shop"', 'version = "0.1.0"', 'edition = "2021"')
        examples = [("", ""), ("", "panic!();"), ("should_panic", "panic!();"),
                    ("should_panic", ""), ("no_run", "panic!();"), ("compile_fail", "x")]
        write("src/lib.rs", *(f"/// ```{mark}\n/// {code}\n/// ```" for mark, code in examples),
              "pub fn pay() {}")
        self.assert_statuses(self.search("--once", "--", "cargo", "test", "--offline", code=1), {
            f"src/lib.rs - pay (line {line})": "stable" if line in (1, 7) else "always failing"
            for line in (1, 4, 7, 10)})
        write("src/lib.rs", "/// ```", "/// missing();", "/// ```", "pub fn pay() {}")
        self.assertIn("could not build", self.text("test", "--", "cargo", "test", code=2))


class GoogleTest(RunnerCase):
    def test_a_program_that_ignores_its_flags_runs_no_test(self):
        write("shop.cpp", "#include <gtest/gtest.h>", 'TEST(Shop, Buy) { fopen("ran", "w"); }',
              "int main() { testing::InitGoogleTest(); return RUN_ALL_TESTS(); }")
        subprocess.run("g++ shop.cpp -lgtest -o shop".split(), check=True)
        self.check_contained("./shop", code=2)

    def test_the_contract(self):
        write("shop.cpp", """#include <gtest/gtest.h>
std::string currency = "EUR";
struct Shop : testing::Test { bool is_open = false; void SetUp() override { is_open = true; } };
TEST_F(Shop, Pass) { EXPECT_TRUE(is_open); }
TEST_F(Shop, PassWith_DISABLED_Word) {}
TEST_F(Shop, DISABLED_Old) { FAIL(); }
TEST_F(Shop, Fail) { FAIL(); }
TEST_F(Shop, Skip) { GTEST_SKIP(); }
TEST_F(Shop, Dollar) { currency = "USD"; }
TEST_F(Shop, Euro) { EXPECT_EQ(currency, "EUR"); }""")
        subprocess.run("g++ shop.cpp -lgtest_main -lgtest -o shop".split(), check=True)
        names = {it: "Shop." + it.title() for it in ("pass", "fail", "skip", "dollar", "euro")}
        self.check(["./shop", "--gtest_color=yes"], None,
                   {**names, "pass more": "Shop.PassWith_DISABLED_Word"})


class CTest(RunnerCase):
    READS_ERRORS = False

    def test_the_contract(self):
        os.chmod(write("sub/passes", "#!/bin/sh"), 0o755)
        write("sub/CTestTestfile.cmake", f"add_test(pass {os.getcwd()}/sub/passes)",
              "set_tests_properties(pass PROPERTIES TIMEOUT 60)")
        write("CTestTestfile.cmake", """
add_test("pass (1+1)" /bin/true)
add_test(fail /bin/true)
set_tests_properties(fail PROPERTIES REQUIRED_FILES missing)
add_test(skip /bin/sh -c "exit 77")
set_tests_properties(skip PROPERTIES SKIP_RETURN_CODE 77)
add_test(expected /bin/false)
set_tests_properties(expected PROPERTIES WILL_FAIL ON)
add_test(retry /bin/sh -c "test -e tried || ! touch tried")
add_test(dollar /bin/sh -c "echo USD > currency")
add_test(euro /bin/sh -c "! cat currency")
subdirs(sub)""")
        names = {it: it for it in STATUSES if it != "sleep"}
        self.check(["ctest", "--output-on-failure", "--repeat", "until-pass:2"], None,
                   {**names, "pass more": "pass (1+1)"})

    def test_no_option_defeats_the_listing(self):
        write("CTestTestfile.cmake", "add_test(unit /bin/touch ran)")
        write("script.cmake", "execute_process(COMMAND touch ran)")
        self.check_contained("ctest", "--", "ran")
        self.check_contained("ctest", "-S", "script.cmake", code=2)

    def test_each_test_has_the_variables_of_a_preset(self):
        write("build/CTestTestfile.cmake", "add_test(unit /usr/bin/printenv SHOP)")
        write("CMakePresets.json", """{"version": 3,
"configurePresets": [{"name": "a", "binaryDir": "build"}],
"testPresets": [{"name": "a", "configurePreset": "a", "environment": {"SHOP": "open"}},
    {"name": "b", "hidden": true, "execution": {"repeat": {"mode": "until-pass", "count": 2}}},
    {"name": "c", "inherits": ["a", "b"], "execution": {"jobs": 2, "scheduleRandom": true}}]}""")
        self.assert_statuses(self.search("--once", "--", "ctest", "--preset=c", code=4),
                             {"unit": "stable", "repeat": "not supported"})
        self.assert_statuses(self.search("--once", "--", "ctest", "--preset", "a", code=0),
                             {"unit": "stable"})

    def test_tests_run_after_what_they_depend_on(self):
        write("CTestTestfile.cmake", """
add_test(setup /bin/touch db)
add_test(query /bin/cat db)
add_test(cleanup /bin/rm db)
set_tests_properties(setup PROPERTIES FIXTURES_SETUP db)
set_tests_properties(query PROPERTIES FIXTURES_REQUIRED db)
set_tests_properties(cleanup PROPERTIES FIXTURES_CLEANUP db)
add_test(write /bin/touch out)
add_test(compare /bin/rm out)
set_tests_properties(compare PROPERTIES DEPENDS write)
add_test(slow /bin/sleep 3)""")
        tests = self.search("--", "ctest", "--timeout", "1", code=1, trials=9)
        self.assertEqual({name: it["status"] for name, it in tests.items() if it["failures"]},
                         {"slow": "always failing"})

    def test_a_test_is_not_blamed_for_another(self):
        write("CTestTestfile.cmake", """
add_test(broken /bin/false)
add_test(unit /bin/echo "Test #1: ... ok")
add_test(other /bin/true)
set_tests_properties(unit PROPERTIES DEPENDS broken)""")
        self.assert_statuses(self.search("--once", "--", "ctest", "-V", "-E", "broken", code=0),
                             {"unit": "stable", "other": "stable"})
        self.assertEqual(self.search("--once", "--", "ctest", code=1)["unit"]["status"], "stable")

    def test_a_failure_of_a_repeated_name_fails_the_command(self):
        write("CTestTestfile.cmake", "subdirs(a b)")
        for each in "a", "b":
            write(each + "/CTestTestfile.cmake", "add_test(unit /bin/mkdir ../out)")
        self.assertEqual(self.search("--once", "--", "ctest", code=1)["*"]["status"],
                         "always failing")


class RSpec(RunnerCase):
    def test_a_seed_in_the_options_or_in_a_helper_fixes_the_order(self):
        write("shop_spec.rb", 'RSpec.describe "shop" do', '  it("dollar") { $currency = "USD" }',
              '  it("euro") { expect($currency).to be_nil }', "end")
        for seed in range(1, 20):
            write(".rspec", f"--seed {seed}")
            if subprocess.run(["rspec", "shop_spec.rb"], capture_output=True).returncode == 0:
                break
        self.search("--", "rspec", "--", "shop_spec.rb", code=0, trials=10)
        write(".rspec", "--require ./helper")
        for setting, code in (f"seed = {seed}", 0), ("order = :random", 1):
            write("helper.rb", f"RSpec.configuration.{setting}")
            self.search("--", "rspec", "shop_spec.rb", code=code, trials=50)

    def test_the_contract(self):
        write("spec/shop_spec.rb", f"""$currency = "EUR"
RSpec.configure {{ |config| config.before(:suite) {{ $is_open = true }} }}
RSpec.describe "shop" do
  it("pass") {{ expect($is_open).to be true }}
  it('{ODD}') {{}}
  it("fail") {{ raise "no" }}
  xit("skip") {{}}
  it("expected") {{ pending; raise "no" }}
  it("dollar") {{ $currency = "USD" }}
  it("euro") {{ expect($currency).to eq "EUR" }}
  it "sleep" do
    done = false
    Thread.new {{ sleep 0.001; done = true }}
    sleep 0.01
    expect(done).to be true
  end
end""")
        names = {it: "spec/shop_spec.rb::shop " + (ODD if it == "pass more" else it)
                 for it in STATUSES if it != "retry"}
        self.check(["rspec"], ["rspec", "-e", "sleep"], names, {"expected": "skipped"})


POM = """<project><modelVersion>4.0.0</modelVersion>
<groupId>example</groupId><artifactId>shop</artifactId><version>1</version>
<properties><maven.compiler.source>17</maven.compiler.source>
<maven.compiler.target>17</maven.compiler.target></properties>
<dependencies>%s</dependencies><build><plugins>%s</plugins></build></project>"""
JAVA_TESTS = """%s
public class ShopTest {
    static String currency = "EUR";
    static int attempts;
    boolean isOpen;
    volatile boolean isDone;
    @%s public void open() { isOpen = true; }
    @Test public void pass() { assert isOpen; }
    @Test public void pass$more() {}
    @Test public void fail() { assert false; }
    @Test @%s public void skip() {}
    @Test public void retry() { assert ++attempts > 1; }
    @Test public void dollar() { currency = "USD"; }
    @Test public void sleep() throws Exception {
        new Thread(() -> isDone = true).start();
        Thread.sleep(10);
        assert isDone;
    }
}"""
JAVA_VICTIM = """%s
public class TillTest {
    @Test public void euro() { assert ShopTest.currency.equals("EUR") : ShopTest.currency; }
}"""


def maven_project(dependencies, surefire=""):
    """Writes pom.xml with that configuration, and returns the command that runs its tests."""
    repository = "/usr/share/maven-repo"

    # Debian's repository has one real version of each plug-in, and aliases that link to it.
    def latest(name):
        versions = os.listdir(f"{repository}/org/apache/maven/plugins/{name}")
        return max(versions, key=lambda it: [int(part) for part in it.split(".")])
    plugins = [f"maven-{it}-plugin" for it in ("resources", "compiler", "surefire")]
    write("pom.xml", POM % (
        "".join("<dependency><groupId>%s</groupId><artifactId>%s</artifactId>"
                "<version>%s</version></dependency>" % it for it in dependencies),
        "".join(f"<plugin><artifactId>{it}</artifactId><version>{latest(it)}</version>"
                f"<configuration>{surefire * ('surefire' in it)}</configuration></plugin>"
                for it in plugins)))
    return ["mvn", "-o", "-q", f"-Dmaven.repo.local={repository}", "test"]


class MavenCase(RunnerCase):
    def check_maven(self, dependencies, imports, before, ignored, searches):
        write("src/test/java/ShopTest.java", JAVA_TESTS % (imports, before, ignored))
        write("src/test/java/TillTest.java", JAVA_VICTIM % imports)
        command = [*maven_project(dependencies),
                   "-Dsurefire.runOrder=alphabetical", "-Dsurefire.rerunFailingTestsCount=1"]
        names = {it: "ShopTest." + it.replace(" ", "$") for it in STATUSES if it != "expected"}
        self.check(command, [*command, "-Dtest=ShopTest#sleep"] if searches else None,
                   {**names, "euro": "TillTest.euro"})
        tests = self.search("--once", "--", *command, "-DreuseForks=false",
                            "-Dtest=ShopTest#dollar+pass,TillTest", code=0)
        self.assertEqual(set(tests), {"ShopTest.dollar", "ShopTest.pass", "TillTest.euro"})


class JUnit4(MavenCase):
    def test_the_contract(self):
        self.check_maven([("junit", "junit", "4.x")], "import org.junit.*;", "Before", "Ignore",
                         True)


class JUnit5(MavenCase):
    def test_the_contract(self):
        self.check_maven([("org.junit.jupiter", "junit-jupiter-engine", "debian")],
                         "import org.junit.jupiter.api.*;", "BeforeEach", "Disabled", False)


class Surefire(RunnerCase):
    JUNIT_5 = [("org.junit.jupiter", "junit-jupiter-engine", "debian")]

    def test_the_tests_have_its_variables_and_parameters_and_share_a_launch(self):
        write("src/test/java/Database.java", """import org.junit.jupiter.api.extension.*;
class Database implements BeforeAllCallback, ExtensionContext.Store.CloseableResource {
    static boolean isClosed;
    static String name;
    public void beforeAll(ExtensionContext context) {
        name = context.getConfigurationParameter("database").get();
        context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL).put(this, this);
    }
    public void close() { isClosed = true; }
}""")
        for each in "OneTest", "OtherTest":
            write(f"src/test/java/{each}.java", """
@org.junit.jupiter.api.extension.ExtendWith(Database.class)
class %s {
    @org.junit.jupiter.api.Test void all() throws Exception {
        assert !Database.isClosed && Database.name.equals("shop");
        assert new ProcessBuilder("awk", "-f", "variables.awk", ".").start().waitFor() == 0;
    }
}""" % each)
        self.check_variables(maven_project(
            self.JUNIT_5, "<environmentVariables><STAGE>test</STAGE></environmentVariables>"
            "<properties><configurationParameters>database = shop</configurationParameters>"
            "</properties>"), "STAGE")

    def test_a_pom_cannot_run_the_tests_on_the_real_computer(self):
        write("src/test/java/ShopTest.java", "public class ShopTest {",
              '@org.junit.Test public void pass() { new java.io.File("ran").mkdir(); } }')
        for each in "<forkCount>0</forkCount>", "<jvm>/usr/bin/java</jvm>":
            self.check_contained(*maven_project([("junit", "junit", "4.x")], each), code=2)

    def test_a_setting_without_effect_is_named(self):
        write("src/test/java/ShopTest.java", "public class ShopTest {",
              "@org.junit.Test public void pass() {} }")
        command = maven_project([("junit", "junit", "4.x")],
                                "<parallel>methods</parallel><threadCount>2</threadCount>")
        self.assert_statuses(self.search("--once", "--", *command, code=4),
                             {"ShopTest.pass": "stable", "parallel": "not supported"})


JAVASCRIPT_TESTS = """%(imports)s
let currency = "EUR", isOpen = false, attempts = 0;
describe("shop", () => {
    beforeEach(() => { isOpen = true; });
    it("pass", () => assert(isOpen));
    it('%(odd)s', () => {});
    it("fail", () => assert(false));
    it.skip("skip", () => {});
    %(more)s
    it("dollar", () => { currency = "USD"; });
    it("euro", () => assert.equal(currency, "EUR"));
    it("sleep", async () => {
        let isDone = false;
        fs.stat(".", () => { isDone = true; });
        await new Promise((done) => setTimeout(done, 10));
        assert(isDone);
    });
});"""
REQUIRES = 'const assert = require("node:assert"), fs = require("node:fs");'


class JavaScriptCase(RunnerCase):
    def project(self, file, imports, more=""):
        write(file, JAVASCRIPT_TESTS % {"imports": imports, "odd": ODD, "more": more})
        return {it: f"{file}::shop > " + (ODD if it == "pass more" else it)
                for it in STATUSES if more or it not in ("expected", "retry")}

    def link_modules(self):
        if "PARTITA_NODE_MODULES" not in os.environ:
            self.skipTest("tools/try_runners installs this runner")
        os.symlink(os.environ["PARTITA_NODE_MODULES"], "node_modules")


class NodeTest(JavaScriptCase):
    def test_the_contract(self):
        names = self.project("shop.test.js", REQUIRES +
                             'const { describe, it, beforeEach } = require("node:test");')
        self.check(["node", "--test"], ["node", "--test", "--test-name-pattern=sleep"], names)

    def test_a_plain_script_runs_only_in_a_trial(self):
        write("a.test.js", "const test = (title, body) => body();  // or require('node:test')",
              'test("own", () => require("fs").writeFileSync("ran", ""));')
        self.assert_statuses(self.search("--once", "--", "node", "--test", code=0),
                             {"a.test.js": "stable"})
        self.assertFalse(os.path.exists("ran"))

    def test_a_plain_script_has_the_options_of_the_command(self):
        write("a.test.js", 'process.emitWarning("old", "DeprecationWarning");')
        write("helper.js", 'exports.test = require("node:test").test;')
        write("b.test.js", 'require("./helper.js").test("b", () => {});')
        self.assert_statuses(
            self.search("--once", "--", "node", "--throw-deprecation", "--test", code=1),
            {"a.test.js": "always failing", "b.test.js::b": "stable"})

    def test_a_file_that_fails_to_load_has_a_row(self):
        write("a.test.js", 'throw new Error("broken");')
        self.assert_statuses(self.search("--once", "--", "node", "--test", code=1),
                             {"a.test.js": "always failing"})

    def test_a_pattern_of_the_user_that_selects_nothing_does_not_pass(self):
        write("a.test.js", 'const { test } = require("node:test");', 'test("a", () => {});',
              'test("b (c)", () => { throw 1; });')
        tests = self.search("--once", "--list", "echo a; echo 'b (c)'", "--run",
                            "node --test '--test-name-pattern=^{}$' a.test.js", code=4)
        self.assert_statuses(tests, {"a": "stable", "b (c)": "not supported"})


class NewNode(JavaScriptCase):
    def setUp(self):
        super().setUp()
        if "PARTITA_NEW_NODE" not in os.environ:
            self.skipTest("tools/try_runners runs this with Node.js 24 or later")
        self.node = os.environ["PARTITA_NEW_NODE"]
        write("sign.js", "module.exports = (number) => {", "    if (number < 0) {",
              "        return -1;", "    }", "    return 1;", "};")
        for name, number in ("a", 2), ("b", -2):
            write(f"{name}.test.js", 'require("node:test").test("sign", () => {',
                  f'    require("./sign.js")({number});', "});")

    def test_only_the_whole_command_must_reach_a_threshold_of_coverage(self):
        command = [self.node, "--test", "--experimental-test-coverage", "--test-coverage-lines=100"]
        self.search("--", *command, code=0, trials=5)
        self.assert_statuses(self.search("--once", "--", *command, "a.test.js", code=1),
                             {"a.test.js::sign": "stable", "*": "always failing"})

    def test_only_a_seed_of_the_user_is_fixed(self):
        write("c.test.js", 'const {test} = require("node:test"); let isDollar;',
              'test("euro", () => { if (isDollar) throw 1; });',
              'test("dollar", () => { isDollar = true; });')
        for option, status in ("randomize", "flaky"), ("random-seed=1", "always failing"):
            tests = self.search("--no-save", "--", self.node, "--test", "--test-" + option,
                                "c.test.js", code=1, trials=6)
            self.assertEqual(tests["c.test.js::euro"]["status"], status)

    def test_a_plain_script_is_not_loaded_to_list_a_shared_process(self):
        write("c.test.js", 'require("fs").writeFileSync("ran", "");')
        self.check_contained(self.node, "--test", "--test-isolation=none")

    def test_files_can_share_a_process(self):
        self.assert_statuses(
            self.search("--", self.node, "--test", "--test-isolation=none", code=0, trials=5),
            {"a.test.js::sign": "stable", "b.test.js::sign": "stable"})


class Jest(JavaScriptCase):
    def test_the_seed_reaches_the_tests_and_no_word_defeats_the_listing(self):
        self.link_modules()
        write("package.json", "{}")
        write("a.test.js", 'test("a", () => expect(jest.getSeed()).toBe(7));',
              'test("b", () => require("fs").writeFileSync("ran", ""));')
        self.check_contained("npx", "jest", "--randomize", "--seed=7", "--", "a.test.js")

    def test_the_tests_have_what_npm_gives_them(self):
        self.link_modules()
        write("package.json", '{"version": "1.2.3", "scripts": {"test": "jest"}}')
        write("a.test.js", 'test("all", () => { require("child_process").execFileSync(',
              '    "awk", ["-f", "variables.awk", "."]); });')
        self.check_variables(["npm", "test"], "npm_package_version")

    def test_the_contract(self):
        self.link_modules()
        write("package.json", '{"scripts": {"test": "jest --maxWorkers=2"}}')
        names = self.project("shop.test.js", REQUIRES + "jest.retryTimes(1);",
                             'it.failing("expected", () => assert(false));'
                             'it("retry", () => assert(++attempts > 1));')
        self.check(["npm", "test"], ["npx", "jest", "-t", "sleep"], names)


class Vitest(JavaScriptCase):
    def test_a_seed_is_accepted_and_no_word_defeats_the_listing(self):
        self.link_modules()
        write("a.test.mjs", 'import {test} from "vitest"; import fs from "node:fs";',
              'test("a", () => {});', 'test("b", () => fs.writeFileSync("ran", ""));')
        self.check_contained("npx", "vitest", "run", "--sequence.shuffle", "--sequence.seed=7",
                             "--", "a.test.mjs")

    def test_a_file_runs_only_in_its_project(self):
        self.link_modules()
        write("vitest.config.mjs", "export default {test: {projects: ['a', 'b'].map((name) => (",
              "    {test: {name, include: [name + '/*.test.mjs'], env: {PROJECT: name}}}))}};")
        for each in "a", "b":
            write(each + "/shop.test.mjs", 'import {test, expect} from "vitest";',
                  f'test("own", () => expect(process.env.PROJECT).toBe("{each}"));')
        self.search("--", "npx", "vitest", "run", code=0, trials=5)

    def test_the_contract(self):
        self.link_modules()
        write("package.json", "{}")
        names = self.project("shop.test.mjs", 'import assert from "node:assert"; import fs from '
                             '"node:fs"; import { describe, it, beforeEach } from "vitest";',
                             'it.fails("expected", () => assert(false));'
                             'it("retry", { retry: 1 }, () => assert(++attempts > 1));')
        self.check(["npx", "vitest", "run"], ["npx", "vitest", "run", "-t", "sleep"], names)


if __name__ == "__main__":
    unittest.main()
