//! `conclave api`: any request, with the credentials and the failover of the other commands.

use std::io::{self, IsTerminal, Read};
use std::path::Path;

use clap::Args;
use conclave_client::native::Request;
use hyper::Method;
use serde_json::Value;
use zeroize::Zeroizing;

use super::connection::{Connection, ConnectionArgs, Limit};
use super::{fields, print};
use crate::config::text;
use crate::{BadInput, Failure};

#[derive(Debug, Args)]
pub(crate) struct ApiArgs {
    /// HTTP method.
    #[arg(ignore_case = true, value_parser = ["GET", "POST", "PUT", "PATCH", "DELETE"])]
    method: String,
    /// Path and query. It is below `/v1/accounts/ACCOUNT/` unless it begins with `/`.
    path: String,
    /// Request body: JSON, `@FILE`, or `@-` for standard input. A body with a secret requires one of the last two.
    #[arg(short, long, value_name = "JSON")]
    data: Option<String>,
    /// Print the items of all pages of a list, as one array.
    #[arg(long)]
    paginate: bool,
    #[command(flatten)]
    connection: ConnectionArgs,
}

pub(super) const EXAMPLES: &str = r#"Examples:
  conclave api GET users/maya/sessions
  conclave api GET 'bindings?role=engineer' --paginate
  conclave api POST service-accounts --data '{"name": "deploy"}'
  conclave api POST webhooks --data @webhook.json"#;

pub(super) async fn run(args: &ApiArgs) -> Result<(), Failure> {
    let request = args.request()?;
    let mut api = Connection::open(&args.connection).await?;
    if args.paginate {
        api.prints_json = true;
        return api.list(request, Limit::default(), &[]).await;
    }
    let response = api.try_send(request).await?.map_err(|error| -> Failure {
        let Some(refusal) = error.refusal() else { return api.failure(&error) };
        let cause = match refusal.code.as_str() {
            "route_not_found" => "the API has no such path".into(),
            _ => api.failure(&error),
        };
        format!("{cause} (HTTP {}, {})", refusal.status, refusal.code.escape_debug()).into()
    })?;
    match response.json() {
        Ok(Value::Null) => Ok(()),
        Ok(json) => print::json(&json),
        Err(_) if io::stdout().is_terminal() => {
            String::from_utf8_lossy(response.body()).lines().try_for_each(print::line)
        }
        Err(_) => print::bytes(response.body()),
    }
}

impl ApiArgs {
    fn request(&self) -> Result<Request, Failure> {
        let method: Method = self.method.to_uppercase().parse()?;
        let (path, query) = self.path.split_once('?').unwrap_or((self.path.as_str(), ""));
        let has_paging =
            query.split('&').any(|pair| pair.starts_with("limit=") || pair.starts_with("cursor="));
        let problem = if path.contains("://") || path.starts_with("//") {
            "pass a path, not a URL: your token is sent only to its own cluster"
        } else if method == Method::GET && self.data.is_some() {
            "a GET request has no body: put the parameters into the query"
        } else if method != Method::GET && self.paginate {
            "--paginate requires GET"
        } else if has_paging && self.paginate {
            "--paginate sets `limit` and `cursor` itself: remove them from the query"
        } else {
            let request = Request::with_path(method, &self.path);
            return Ok(if let Some(data) = &self.data { request.json(body(data)?) } else { request });
        };
        Err(BadInput(problem.to_owned()).into())
    }
}

fn body(data: &str) -> Result<Value, Failure> {
    let text = match data.strip_prefix('@') {
        None => Zeroizing::new(data.to_owned()),
        Some("-") => {
            let mut bytes = Zeroizing::new(Vec::new());
            io::stdin().read_to_end(&mut bytes)?;
            text::decode(&bytes).map_err(|error| BadInput(format!("standard input: {error}")))?
        }
        Some(file) => {
            text::read(Path::new(file)).map_err(|error| BadInput::unreadable(Path::new(file), &error))?
        }
    };
    let body: Value =
        serde_json::from_str(&text).map_err(|error| BadInput(format!("--data is not JSON: {error}")))?;
    if let Some(field) = fields::find_secret(&body).filter(|_| !data.starts_with('@')) {
        let advice = "pass the body with --data @FILE or --data @-";
        return Err(
            BadInput(format!("other users can see arguments, and `{field}` is a secret: {advice}")).into()
        );
    }
    Ok(body)
}
