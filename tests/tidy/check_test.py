# SPDX-License-Identifier: Apache-2.0
"""Each rule of check.py finds its error in an invented file, and accepts correct code."""

import unittest
import unittest.mock

import check
import commands

HEAD = "// SPDX-License-Identifier: Apache-2.0\n"


def findings(path, text):
    return [message for _, message in check.check_file(path, text)]


class Rules(unittest.TestCase):
    def catches(self, words, path, text):
        found = findings(path, text)
        self.assertEqual(len(found), 1, found)
        self.assertIn(words, found[0])

    def passes(self, path, text):
        self.assertEqual(findings(path, text), [])

    def test_a_file_needs_its_licence(self):
        self.catches("SPDX", "node/x.cc", "int x;\n")
        self.catches("SPDX", "tests/run", "#!/bin/bash\necho\n")
        self.passes("node/x.sql", "-- SPDX-License-Identifier: Apache-2.0\n")

    def test_a_step_of_the_schema_that_older_daemons_cannot_ignore(self):
        path, head = "node/store/schema/025.sql", "-- SPDX-License-Identifier: Apache-2.0\n"
        self.catches("only add", path, head + "DROP TABLE ports;\n")
        self.catches("only ADD", path, head + "ALTER TABLE t ADD COLUMN a INT, DROP COLUMN b;\n")
        self.catches("only ADD", path, head + "ALTER TABLE t ADD UNIQUE KEY k (a);\n")
        self.catches("only ADD", path, head + "ALTER TABLE t MODIFY a VARCHAR(4) NOT NULL DEFAULT '';\n")
        self.catches("default", path, head + "ALTER TABLE t ADD COLUMN a INT NOT NULL;\n")
        self.catches("CASCADE", path, head + "CREATE TABLE u (a INT, FOREIGN KEY (a) REFERENCES t (a));\n")
        adding = "ALTER TABLE t ADD COLUMN a CHAR(4) NOT NULL DEFAULT ';,',\n  ADD KEY k (a, b);\n"
        self.passes(path, head + adding)
        self.passes(path, head + adding + "ALTER TABLE t ALTER COLUMN a SET DEFAULT 0;\n")
        self.catches("only ADD", path, head + adding + "ALTER TABLE t ALTER COLUMN b SET DEFAULT 0;\n")

    def test_a_code_block_that_was_wrapped_like_prose(self):
        self.catches("code fence", "docs/a.md", "```yaml network: version: 2\n```\n")
        self.passes("docs/a.md", "```yaml\nnetwork:\n  version: 2\n```\n")

    def test_a_header_needs_pragma_once(self):
        self.catches("#pragma once", "node/x.h", HEAD)
        self.passes("node/x.h", HEAD + "#pragma once\n")

    def test_rooms_do_not_see_each_other(self):
        self.catches("may not include", "compute/x.cc", HEAD + '#include "net/netlink.h"\n')
        self.catches("may not include", "images/x.cc", HEAD + '#include "node/store/store.h"\n')
        self.catches("may not include", "gossip/probe.cc", HEAD + '#include "node/base/result.h"\n')
        self.catches("may not include", "node/api/routes/nodes.cc", HEAD + '#include "compute/console.h"\n')
        self.passes("node/api/forwarding/local.cc", HEAD + '#include "compute/console.h"\n')
        self.passes("gossip/transport.cc", HEAD + '#include "node/base/log.h"\n#include <uv.h>\n')
        self.passes("node/daemon/daemon.cc", HEAD + '#include "gossip/gossip.h"\n#include "net/vxlan.h"\n')

    def test_a_library_has_one_door(self):
        for door, header in (("compute/libvirt_link.h", "libvirt/libvirt.h"),
                             ("images/archive.cc", "archive.h"),
                             ("node/protocols/curl_handle.h", "curl/curl.h"),
                             ("templates/render.cc", "kainjow/mustache.hpp"),
                             ("node/store/sql/connection.cc", "cppconn/driver.h"),
                             ("node/options/command_line.cc", "CLI/CLI.hpp")):
            once = "#pragma once\n" if door.endswith(".h") else ""
            self.passes(door, HEAD + once + f"#include <{header}>\n")
            self.catches("its door is", "node/model/instance.cc", HEAD + f"#include <{header}>\n")
        self.catches("its door is", "gossip/probe.cc", HEAD + "#include <nlohmann/json.hpp>\n")
        self.catches("without a door", "node/x.cc", HEAD + "#include <boost/any.hpp>\n")
        self.passes("node/x.cc", HEAD + "#include <sys/socket.h>\n#include <vector>\n")

    def test_tests_include_catch2_by_way_of_our_header(self):
        self.catches("tests/catch.h", "tests/node/x_test.cc", HEAD + "#include <catch2/catch.hpp>\n")
        self.passes("tests/node/x_test.cc", HEAD + '#include <uv.h>\n\n#include "tests/catch.h"\n')

    def test_what_a_document_names_is_there(self):
        files = ["net/README.md", "net/link.h", "tests/functional/networks/test_mesh.py"]
        text = "`test_mesh` of `tests/functional`, [links](link.h), [all](../tests/functional/)\n"
        self.assertEqual([], list(check.check_names("net/README.md", text, files)))
        text = "`test_gone`\n`tests/gone.py`\n[this](gone.h)\n"
        self.assertEqual([("net/README.md", 1, "there is no test 'test_gone'"),
                          ("net/README.md", 2, "there is no 'tests/gone.py'"),
                          ("net/README.md", 3, "there is no 'net/gone.h'")],
                         list(check.check_names("net/README.md", text, files)))

    def test_a_link_to_a_heading_needs_it(self):
        pages = {"README.md": "[a](docs/a.md#so-it-is)\n[b](docs/a.md#gone)\n", "docs/a.md": "## So, it is\n[c](#so-it-is)\n"}
        self.assertEqual([("README.md", 2, "docs/a.md has no heading '#gone'")], list(check.check_anchors(pages)))

    def test_a_page_that_a_message_names_is_there(self):
        pages = {"docs/a.md": "## By hand\n"}
        self.assertEqual([], list(check.check_mentions("x.cc", 'say("see \\"By hand\\" in docs/a.md");', pages)))
        self.assertEqual([("x.cc", 1, "there is no page 'docs/b.md'"), ("x.cc", 2, "docs/a.md has no heading 'Gone'")],
                         list(check.check_mentions("x.cc", '// docs/b.md\n"see \\"Gone\\" in docs/a.md"', pages)))

    def test_the_readme_lists_each_page(self):
        pages = {"README.md": "[B](docs/b.md)\n| [A](docs/a.md) | Why? |\n", "docs/a.md": "", "docs/b.md": ""}
        self.assertEqual(["docs/b.md"], [path for path, _, _ in check.check_contents(pages)])

    def test_output_that_is_shown_is_checked_by_a_test(self):
        pages = {"docs/a.md": "    $ sf-node check\n    Type this:\n\n    sudo sf-node join\n"}
        with unittest.mock.patch.multiple(commands, FOLLOWED={}, DONE={}):
            self.assertEqual([], list(commands.check_commands(pages, lambda path: 'manual.page("a.md")')))
            self.assertEqual([1], [line for _, line, _ in commands.check_commands(pages, lambda path: "")])

    def test_commands_that_are_shown_are_run_by_a_test(self):
        followed, done = {"Days": "tests/day.py"}, {"sf-node check": ("tests/x.py", 'tool("check"')}
        files = {"tests/day.py": "examples('Days')", "tests/x.py": 'tool("check")'}
        right = ("## Days\n\n    sf instance list\n    curl … /x\n\n## Nodes\n\n"
                 "    sf-node check       # now\n    NAME  ADDRESS\n\nand `sf-node gone`\n")

        def found(text, **other):
            with unittest.mock.patch.multiple(commands, FOLLOWED=followed, DONE=done):
                return [words for _, _, words in commands.check_commands(
                    {"README.md": text}, lambda path: {**files, **other}.get(path, ""))]

        self.assertEqual([], found(right))
        for words, wrong in (("no test runs 'sudo apt install x'", right + "    sudo apt install x\n"),
                             ("no test runs 'A=b sf-node run'", right + "    A=b sf-node run\n"),
                             ("'Days' shows no commands", right.replace("Days", "Nights")),
                             ("'sf-node check' is not shown", right.replace("check", "checks ").replace(
                                 "sf-node checks", "sf-node"))):
            self.assertIn(words, "\n".join(found(wrong)))
        self.assertIn("does not follow 'Days'", "\n".join(found(right, **{"tests/day.py": ""})))
        self.assertIn("does not do 'sf-node check'", "\n".join(found(right, **{"tests/x.py": ""})))

    def test_a_page_makes_no_markup_of_strings(self):
        script = "// SPDX-License-Identifier: Apache-2.0\n"
        for wrong in ("one.innerHTML = name;\n", "eval(text);\n", "document.write(text);\n"):
            self.catches("of a string", "node/web/x.js", script + wrong)
        self.passes("node/web/x.js", script + "one.textContent = name;\n")
        page = "<!DOCTYPE html>\n<!-- SPDX-License-Identifier: Apache-2.0 -->\n"
        self.catches("inline", "x.html", page + '<p style="color: red">\n')
        self.catches("inline", "x.html", page + "<script>\n")
        self.passes("x.html", page + '<script type="module" src="x.js"></script>\n')
        self.catches("columns", "x.js", script + "x" * 141 + "\n")

    def test_names_say_something(self):
        self.catches("name nothing", "node/x.cc", HEAD + "class DiskManager {};\n")
        self.catches("name nothing", "node/string_utils.cc", HEAD)
        self.passes("node/x.cc", HEAD + "// Not a Manager.\nstruct Utilization {};\n")

    def test_no_shell(self):
        self.catches("a shell", "net/x.cc", HEAD + 'int x = std::system("ip");\n')
        self.catches("a shell", "net/x.cc", HEAD + 'FILE* x = popen("ip", "r");\n')
        self.passes("net/x.cc", HEAD + "auto x = std::system_category();\nfile_system(1);\n")

    def test_no_try_in_a_braced_list(self):
        self.catches("leaks", "node/x.cc", HEAD + 'return Json({{"token", TRY(Token())}});\n')
        self.passes("node/x.cc", HEAD + 'return Json({{"token", token}}, TRY(Token()));\n')

    def test_pure_code_reads_no_clock(self):
        self.catches("pure code", "gossip/probe.cc", HEAD + "auto t = steady_clock::now();\n")
        self.catches("pure code", "node/control/instances/scheduler.cc", HEAD + "#include <thread>\n")
        self.catches("pure code", "node/reconcile/plan.cc", HEAD + "std::unordered_map<A, B> m;\n")
        self.passes("node/reconcile/plan.cc", HEAD + "// Not steady_clock::now().\n")
        self.passes("node/reconcile/reconciler.cc", HEAD + "auto t = Clock::now();\n")

    def test_length(self):
        self.passes("node/x.cc", HEAD + "\n" * 399)
        body = "  Do();\n" * 59
        for head in ("int F() {", "A::A(int x)\n    : x_{x}, y_(2) {", "auto F() -> int {",
                     "template <class T>\nvoid F(T) {", 'TEST_CASE("a: {b}") {',
                     "struct S {\n  void F() const {"):
            end = "}\n};\n" if head.startswith("struct") else "}\n"
            self.catches("a function of", "node/x.cc", HEAD + f"{head}\n{body}{end}")
            self.passes("node/x.cc", HEAD + f"{head}\n{body[:-36]}{end}")
        table = "const int k[] = {\n" + "    F(1),\n" * 70 + "};\n"
        self.passes("node/x.cc", HEAD + "namespace sf {\n" + table + "}\n")

    def test_braces_in_strings_and_comments_do_not_count(self):
        odd = 'void F() {\n  G("}", \'}\', R"~(})~");  // }\n'
        self.catches("a function of 63", "node/x.cc", HEAD + odd + "  Do();\n" * 60 + "}\n")

    def test_no_path_of_one_machine(self):
        self.catches("one machine", "vagrant/README.md", "see /home/" + "me/notes\n")
        self.passes("vagrant/README.md", "see $HOME/notes, ../home/x and https://x.org/home/y\n")

    def test_nothing_in_json_is_there_twice(self):
        self.catches("twice", "node/x.json", '{"a": {"b": 1, "b": 2}}')
        self.passes("node/x.json", '{"a": {"b": 1}, "b": 2}')

    def test_folders_have_a_readme(self):
        files = [f"{folder}/README.md" for folder in check.FOLDERS if folder != "net"]
        self.assertEqual([path for path, _, _ in check.check_folders(files)], ["net/README.md"])
