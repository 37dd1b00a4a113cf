//! The headings in `conclave --help`, which say where a command runs. Clap has headings only for options.

use std::fmt::Write as _;

use clap::{Command, Subcommand};

use crate::manage::ManageCommand;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    Anywhere,
    Mixed,
    Setup,
    Node,
    Other,
}

const HEADINGS: [(Place, &str); 5] = [
    (Place::Anywhere, "Administer an account, from any machine"),
    (Place::Mixed, "From any machine or on a node, depending on the subcommand"),
    (Place::Setup, "Prepare and run nodes"),
    (Place::Node, "Operate the cluster, on a node"),
    (Place::Other, "Other commands"),
];

impl Place {
    fn of(command: &str) -> Self {
        match command {
            "import" | "export" | "config" => Self::Anywhere,
            "account" | "audit" => Self::Mixed,
            "dev" | "start" | "join" | "init-secrets" | "settings" | "passwords" => Self::Setup,
            "completions" => Self::Other,
            _ if ManageCommand::has_subcommand(command) => Self::Anywhere,
            _ => Self::Node,
        }
    }
}

pub(super) fn with_headings(root: Command) -> Command {
    let header = *root.get_styles().get_header();
    let literal = *root.get_styles().get_literal();
    let visible: Vec<&Command> = root.get_subcommands().filter(|command| !command.is_hide_set()).collect();
    let width = visible.iter().map(|command| command.get_name().len()).max().unwrap_or_default();

    let mut list = String::new();
    for (place, heading) in HEADINGS {
        let _ = writeln!(list, "{header}{heading}:{header:#}");
        for command in visible.iter().filter(|command| Place::of(command.get_name()) == place) {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let _ = writeln!(list, "  {literal}{:width$}{literal:#}  {about}", command.get_name());
        }
        list.push('\n');
    }

    root.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{list}{header}Options:{header:#}\n{{options}}\n\n\
         Run `conclave help COMMAND` for the arguments of a command.\n"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn needs_node(command: &Command) -> bool {
        command.get_arguments().any(|argument| argument.get_long() == Some("data-dir"))
            || command.get_subcommands().any(needs_node)
    }

    #[test]
    fn each_command_is_listed_where_it_runs() {
        let help = crate::command().render_help().to_string();
        for command in crate::command().get_subcommands().filter(|command| !command.is_hide_set()) {
            let name = command.get_name();
            assert_eq!(help.matches(&format!("\n  {name} ")).count(), 1, "{name}");
            if matches!(Place::of(name), Place::Anywhere | Place::Node) {
                assert_eq!(needs_node(command), Place::of(name) == Place::Node, "{name}");
            }
        }
    }
}
