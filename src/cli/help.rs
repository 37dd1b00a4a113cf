//! `conclave --help` on one screen: commands by topic, and examples. Clap has headings only for options.

use std::fmt::Write as _;

use clap::{Command, Subcommand};

use crate::node_commands::NodeCommand;

/// A topic, and its commands.
type Topic = (&'static str, &'static [&'static str]);

const CHAPTERS: [(&str, &[Topic]); 3] = [
    (
        "Administer an account, from any machine",
        &[
            ("Your session", &["login", "logout", "whoami", "context"]),
            ("Identities", &["user", "group", "organization", "role", "service-account", "credentials"]),
            ("Access", &["app", "policy", "network", "resource", "condition", "access", "request", "review"]),
            ("Connections", &["provider", "scim", "import", "export"]),
            ("Monitoring", &["audit", "alert", "webhook"]),
            ("Account", &["account", "theme", "hook", "config", "api"]),
        ],
    ),
    (
        "Run and operate a cluster, on a node",
        &[
            ("Try it", &["dev"]),
            ("Install", &["start", "join", "setup", "init-secrets", "settings", "passwords"]),
            ("Operate", &["node", "health", "doctor", "backup", "keys"]),
            ("Configure", &["openid", "mail", "operator", "admin", "sign-up"]),
        ],
    ),
    ("Other", &[("Shell", &["completions"])]),
];

const EXAMPLES: &str = "  conclave dev --sample                   Try a cluster with a sample company
  conclave login https://id.example.com   Sign in
  conclave user invite ann@example.com    Invite a colleague
  conclave node members                   List the nodes of the cluster
  conclave help COMMAND                   Show a command's arguments and examples";

pub(super) fn with_headings(root: Command) -> Command {
    let header = *root.get_styles().get_header();
    let literal = *root.get_styles().get_literal();

    let mut list = String::new();
    for (heading, topics) in CHAPTERS {
        let _ = writeln!(list, "{header}{heading}:{header:#}");
        for (topic, commands) in topics {
            let _ = writeln!(list, "  {topic:14}{literal}{}{literal:#}", commands.join(", "));
        }
        list.push('\n');
    }

    let root = root.mut_subcommands(|command| {
        if NodeCommand::has_subcommand(command.get_name()) { command.hide(true) } else { command }
    });
    root.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{list}{header}Examples:{header:#}\n{EXAMPLES}\n\n\
         {header}Options:{header:#}\n{{options}}\n"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_is_listed_once() {
        let root = crate::command();
        let visible = root.get_subcommands().filter(|command| !command.is_hide_set());
        let topics = CHAPTERS.iter().flat_map(|(_, topics)| *topics);

        let mut existing: Vec<&str> = visible.map(Command::get_name).collect();
        let mut listed: Vec<&str> = topics.flat_map(|(_, commands)| *commands).copied().collect();
        existing.sort_unstable();
        listed.sort_unstable();

        assert_eq!(listed, existing);
    }

    #[test]
    fn the_help_fits_one_screen() {
        let help = crate::command().render_help().to_string();
        assert!(help.lines().count() <= 32 && help.lines().all(|line| line.len() <= 100), "{help}");
    }

    #[test]
    fn a_node_command_keeps_its_earlier_name() {
        for line in ["conclave node remove 3", "conclave node remove 3"] {
            assert!(crate::command().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
        }
    }
}
