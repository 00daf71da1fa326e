# SPDX-License-Identifier: Apache-2.0
"""Markers for some cases of a test, where `pytest.param(marks=…)` cannot name a combination or a fixture's parameter.

`extended_if(run=["copy"], running=["s3"])` marks a case as `extended` if each named parameter has one of those values,
and `extended_unless` marks all other cases. A class is named in lower case, as in the test's id."""


def parameters_of(item):
    return item.callspec.params if hasattr(item, "callspec") else {}


def matches(item, marker):
    values = {
        name: value.__name__.lower() if isinstance(value, type) else value
        for name, value in parameters_of(item).items()
    }
    return all(name in values and values[name] in wanted for name, wanted in marker.kwargs.items())


def applies(name, item):
    return (
        item.get_closest_marker(name) is not None
        or any(matches(item, marker) for marker in item.iter_markers(f"{name}_if"))
        or any(not matches(item, marker) for marker in item.iter_markers(f"{name}_unless"))
    )
