//! The commands that administer an account from any machine: `login`, `user`, `group`, `role`, `app` and others.
//!
//! They must not know a node's configuration or key file. They pass the API's JSON through instead of the client's types,
//! so `--json` and `--set` also cover the fields of a newer cluster.

mod access;
mod access_policies;
mod access_requests;
mod access_reviews;
mod account;
mod alerts;
mod api;
mod api_keys;
mod apps;
mod audit;
mod conditions;
mod connection;
mod contexts;
mod credentials;
mod decisions;
mod direct_grants;
mod durations;
mod end_dates;
mod factors;
mod federated_credentials;
mod fields;
mod group_requests;
mod groups;
mod hooks;
mod login;
mod networks;
mod objects;
mod offboarding;
mod organizations;
mod preview;
mod print;
mod providers;
mod provisioning;
mod provisioning_holds;
mod provisioning_orphans;
mod provisioning_preview;
mod resources;
mod roles;
mod scim_clients;
mod service_accounts;
mod sign_in_failures;
mod themes;
mod user_deletion;
mod users;
mod webhooks;
mod whoami;

use clap::{Args, Subcommand};

use crate::Failure;
pub(super) use account::RemoteAccountCommand;
pub use apps::RecipeClient;
pub(super) use audit::AuditListArgs;
use connection::{Connection, ConnectionArgs};
pub(super) use offboarding::IncompleteOffboarding;
pub(super) use print::ClosedPipe;

#[derive(Debug, Subcommand)]
pub(super) enum ManageCommand {
    /// Sign in to an account, and store the session as a context.
    #[command(after_help = login::EXAMPLES)]
    Login(login::LoginArgs),
    /// Revoke the session of a context.
    Logout {
        /// Context to sign out of. Environment variable: `CONCLAVE_CONTEXT` [default: the current one].
        #[arg(long, value_name = "NAME")]
        context: Option<String>,
    },
    /// Show who is signed in, and where.
    #[command(after_help = whoami::EXAMPLES)]
    Whoami(whoami::WhoamiArgs),
    /// List, switch and delete contexts: the accounts that you have signed in to.
    #[command(subcommand, after_help = contexts::EXAMPLES)]
    Context(contexts::ContextCommand),
    /// Manage users.
    #[command(alias = "users", after_help = users::EXAMPLES)]
    User(Connected<users::UserCommand>),
    /// Manage groups and their members.
    #[command(alias = "groups", after_help = groups::EXAMPLES)]
    Group(Connected<groups::GroupCommand>),
    /// Manage organizations: your customers, with their members, invitations and domains.
    #[command(aliases = ["organizations", "org"], after_help = organizations::EXAMPLES)]
    Organization(Connected<organizations::OrganizationCommand>),
    /// Manage roles, and assign them.
    #[command(alias = "roles", after_help = roles::EXAMPLES)]
    Role(Connected<roles::RoleCommand>),
    /// Manage applications of every protocol.
    #[command(visible_alias = "client", alias = "apps", after_help = apps::EXAMPLES)]
    App(Connected<apps::AppCommand>),
    /// Register the resources of your applications, with their parents.
    #[command(alias = "resources", after_help = resources::EXAMPLES)]
    Resource(Connected<resources::ResourceCommand>),
    /// Explain an access decision, and search who may do what with which resources.
    #[command(after_help = decisions::EXAMPLES)]
    Access(Connected<decisions::AccessCommand>),
    /// Request a group for a limited time, and approve or deny requests.
    #[command(aliases = ["requests", "access-request"], after_help = access_requests::EXAMPLES)]
    Request(Connected<access_requests::RequestCommand>),
    /// Run access reviews, decide their items, and save their evidence.
    #[command(aliases = ["reviews", "access-review"], after_help = access_reviews::EXAMPLES)]
    Review(Connected<access_reviews::ReviewCommand>),
    /// Manage and test access policies: conditions for applications and for administration.
    #[command(aliases = ["policies", "access-policy"], after_help = access_policies::EXAMPLES)]
    Policy(Connected<access_policies::PolicyCommand>),
    /// Manage the named IP address ranges that access policies refer to.
    #[command(alias = "networks", after_help = networks::EXAMPLES)]
    Network(Connected<networks::NetworkCommand>),
    /// Manage themes: the look and the words of the sign-in pages.
    #[command(alias = "themes", after_help = themes::EXAMPLES)]
    Theme(Connected<themes::ThemeCommand>),
    /// Manage conditions: when a permission holds.
    #[command(alias = "conditions", after_help = conditions::EXAMPLES)]
    Condition(Connected<conditions::ConditionCommand>),
    /// Manage hooks: your own logic at registration, sign-in and token issuance.
    #[command(alias = "hooks", after_help = hooks::EXAMPLES)]
    Hook(Connected<hooks::HookCommand>),
    /// Show who has set the credentials of a user or a service account, and confirm them.
    #[command(after_help = credentials::EXAMPLES)]
    Credentials(Connected<credentials::CredentialsCommand>),
    /// List and dismiss alerts about failed sign-ins, and set their thresholds.
    #[command(alias = "alerts", after_help = alerts::EXAMPLES)]
    Alert(Connected<alerts::AlertCommand>),
    /// Connect identity providers and LDAP directories, test them and sync them.
    #[command(aliases = ["providers", "identity-provider"], after_help = providers::EXAMPLES)]
    Provider(Connected<providers::ProviderCommand>),
    /// Manage SCIM clients, which send users and groups to Conclave.
    #[command(aliases = ["scim-client", "directory"], after_help = scim_clients::EXAMPLES)]
    Scim(Connected<scim_clients::ScimCommand>),
    /// Manage webhooks, which send events to your systems.
    #[command(aliases = ["webhooks"], after_help = webhooks::EXAMPLES)]
    Webhook(Connected<webhooks::WebhookCommand>),
    /// Manage service accounts and their API keys.
    #[command(aliases = ["service-accounts"], after_help = service_accounts::EXAMPLES)]
    ServiceAccount(Connected<service_accounts::ServiceAccountCommand>),
    /// Send a request to the API, and print the response.
    #[command(after_help = api::EXAMPLES)]
    Api(api::ApiArgs),
}

/// Subcommands that share the flags of the connection.
#[derive(Debug, Args)]
pub(super) struct Connected<C: Subcommand> {
    #[command(subcommand)]
    command: C,
    #[command(flatten)]
    connection: ConnectionArgs,
}

impl ManageCommand {
    pub(super) async fn run(self, recipe_client: RecipeClient) -> Result<(), Failure> {
        match self {
            Self::Login(args) => Box::pin(login::run(&args)).await,
            Self::Logout { context } => contexts::log_out(context.as_deref()).await,
            Self::Whoami(args) => whoami::run(&args).await,
            Self::Context(command) => contexts::run(command).await,
            Self::User(args) => {
                users::run(&mut Connection::open(&args.connection).await?, args.command).await
            }
            Self::Group(args) => {
                groups::run(&mut Connection::open(&args.connection).await?, args.command).await
            }
            Self::Organization(args) => {
                Box::pin(organizations::run(&mut Connection::open(&args.connection).await?, args.command))
                    .await
            }
            Self::Role(args) => {
                roles::run(&mut Connection::open(&args.connection).await?, args.command).await
            }
            Self::App(args) => {
                apps::run(&mut Connection::open(&args.connection).await?, args.command, recipe_client).await
            }
            Self::Resource(args) => {
                Box::pin(resources::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Access(args) => {
                Box::pin(decisions::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Request(args) => {
                Box::pin(access_requests::run(&mut Connection::open(&args.connection).await?, args.command))
                    .await
            }
            Self::Review(args) => {
                Box::pin(access_reviews::run(&mut Connection::open(&args.connection).await?, args.command))
                    .await
            }
            Self::Policy(args) => {
                Box::pin(access_policies::run(&mut Connection::open(&args.connection).await?, args.command))
                    .await
            }
            Self::Condition(args) => {
                Box::pin(conditions::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Hook(args) => {
                Box::pin(hooks::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Theme(args) => {
                Box::pin(themes::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Network(args) => {
                Box::pin(networks::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Credentials(args) => {
                Box::pin(credentials::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Alert(args) => {
                Box::pin(alerts::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Provider(args) => {
                Box::pin(providers::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::Scim(args) => {
                Box::pin(scim_clients::run(&mut Connection::open(&args.connection).await?, args.command))
                    .await
            }
            Self::Webhook(args) => {
                Box::pin(webhooks::run(&mut Connection::open(&args.connection).await?, args.command)).await
            }
            Self::ServiceAccount(args) => {
                Box::pin(service_accounts::run(&mut Connection::open(&args.connection).await?, args.command))
                    .await
            }
            Self::Api(args) => api::run(&args).await,
        }
    }
}
