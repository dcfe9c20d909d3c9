"""Compares two requests field by field."""
import re

# (receiver and field, why Belfry differs)
INTENDED = [
    (r"(webhook|incidentio)-.*\.notification_reason", "an additional field of the released payload"),
    (r"pagerduty-custom.*\.payload\.severity", "PagerDuty requires a severity, so an empty one becomes error"),
    (r"pagerduty_v1-.*\.2\.body\.(client|client_url)", "a resolution has the same fields as a trigger"),
    (r"telegram-.*\.(chat_id|disable_\w+)", "JSON numbers and booleans instead of strings"),
    (r"pagerduty.*\.num_(firing|resolved)", "strings, as released and as in Alertmanager 0.25"),
    (r"msteams-.*\.body\.@?type", "the MessageCard format calls the field @type"),
    (
        r"mattermost-(default.*\.body\.(text|attachments\..*)|.*\.username)",
        "the released layout: an attachment, posted as Belfry",
    ),
    (
        r"jira-.*\.body\.(maxResults|fields\.(1|summary|labels\.\d))",
        "Belfry marks its issues in the summary instead of with a label",
    ),
    (r"jira-default.*\.(description|priority\.name)", "Belfry's message, and no priority that the project may lack"),
    (r"email-default.*\.(html|plain)", "Belfry's own layout, with a plain text alternative"),
]

# What depends on the program or on the moment.
VOLATILE = [
    (r"http://public\.example[^\s\"]*", "LINK"),
    (r"20\d\d-\d\d-\d\dT[\d:.]+Z", "TIME"),
    (r".*labels ?= ?(\"ALERT\{\w+\}\").*", r"\1"),  # of a Jira search, the group that it looks for
    (r"Alertmanager|Belfry", "PRODUCT"),
    (r"\s*\n\s*", "\n"),
]


def flatten(value, path=""):
    """An empty or false field equals a missing one."""
    if isinstance(value, (dict, list)):
        items = value.items() if isinstance(value, dict) else enumerate(value)
        return {name: leaf for key, item in items for name, leaf in flatten(item, f"{path}.{key}").items()}
    if isinstance(value, str):
        for pattern, replacement in VOLATILE:
            value = re.sub(pattern, replacement, value).strip()
    return {} if value is None or value is False or value == "" else {path: value}


def compare(receiver, theirs, ours):
    """Returns the number of equal fields, the number of intended differences, and the other differences."""
    theirs, ours = flatten(theirs, receiver), flatten(ours, receiver)
    fields = sorted({*theirs, *ours})
    different = [field for field in fields if theirs.get(field) != ours.get(field)]
    wrong = [
        f"{field}\n    Alertmanager: {theirs.get(field)!r:.300}\n    Belfry:       {ours.get(field)!r:.300}"
        for field in different
        if not any(re.fullmatch(pattern, field) for pattern, _ in INTENDED)
    ]
    return len(fields) - len(different), len(different) - len(wrong), wrong
