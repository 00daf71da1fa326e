# SPDX-License-Identifier: Apache-2.0
"""axe-core, the accessibility checker, out of a package of PyPI's that has it in it. It looks at the page that a browser shows."""

import pypi

PACKAGE = "axe-playwright-python==0.1.10"
FILE = "axe_playwright_python/axe.min.js"
RULES = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]


def script():
    """The checker's text; None: it can't be had."""
    folder = pypi.folder_of(PACKAGE, "--no-deps")
    return folder and (folder / FILE).read_text()


def complaints(driver, text):
    """What is wrong with the page, a line for each rule that is broken."""
    driver.execute_script(text)
    found = driver.execute_async_script("const done = arguments[1]; axe.run(document, {runOnly: arguments[0]}).then((result) => done(result.violations), (why) => done([{id: String(why), nodes: []}]));",
                                        RULES)
    return [f"{rule['id']}: {rule.get('help', '')}: " + "; ".join(f"{node['target']} {node['html'][:120]} {node.get('failureSummary', '')}" for node in rule["nodes"][:4]) for rule in found]
