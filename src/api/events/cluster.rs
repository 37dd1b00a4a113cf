//! The events of the cluster and its operators.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Cluster and operators", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("backup.gap", "Gap in the continuous backup", "database")
        .target("backup/ID")
        .done("{actor} found a gap in the continuous backup"),
    Event::new("backup.save", "Backup saved", "database")
        .target("backup/ID")
        .done("{actor} saved a backup"),
    Event::new("certificate.issue", "Certificate issued", "key")
        .target("node/2 certificate/ID")
        .done("{actor} issued a certificate for {node}"),
    Event::new("certificate.revoke", "Certificate revoked", "key")
        .target("node/2")
        .done("{actor} revoked the certificates of {node}"),
    Event::new("cluster.confirm-key-copy", "Copy of the encryption key confirmed", "key")
        .target("9f3c61d07ab2e845")
        .done("{actor} confirmed a copy of the encryption key {target}"),
    Event::new("cluster.install-authority", "Certificate authority installed", "cluster")
        .done("{actor} installed the cluster’s certificate authority"),
    Event::new("cluster.install-secrets", "Cluster secrets created", "cluster")
        .done("{actor} created the cluster’s secrets"),
    Event::new("cluster.offer-setup", "Setup link created", "cluster")
        .done("{actor} created a setup link"),
    Event::new("cluster.raise-level", "Upgrade completed", "cluster")
        .target("level/6")
        .done("{actor} raised the feature level to {number}"),
    Event::new("cluster.recover", "Cluster recovered from quorum loss", "cluster")
        .target("cluster")
        .done("The cluster was recovered from quorum loss"),
    Event::new("cluster.reseal", "Cluster secret re-encrypted", "cluster")
        .target("authority")
        .done("{actor} re-encrypted a secret of the cluster"),
    Event::new("cluster.restore", "Cluster restored from a backup", "cluster")
        .target("cluster")
        .done("The cluster was restored from a backup"),
    Event::new("cluster.set-up", "Cluster set up", "cluster")
        .target("Fernway")
        .done("The cluster was set up for {target}"),
    Event::new("join-token.create", "Join token created", "key")
        .target("join-token/ID")
        .done("{actor} created a join token"),
    Event::new("join-token.revoke", "Join token revoked", "key")
        .target("join-token/ID")
        .done("{actor} revoked a join token"),
    Event::new("mail-password.reseal", "SMTP password re-encrypted", "mail")
        .done("{actor} re-encrypted the SMTP password"),
    Event::new("mail-server.remove", "SMTP server removed", "mail")
        .done("{actor} removed the SMTP server")
        .changes(),
    Event::new("mail-server.set", "SMTP server set", "mail")
        .target("smtps://smtp.example.com")
        .done("{actor} set the SMTP server to {target}")
        .changes(),
    Event::new("mail-token.rotate", "SMTP refresh token rotated", "mail")
        .done("The OAuth refresh token for SMTP was rotated"),
    Event::new("node.admit", "Node admitted", "server")
        .target("join-token/ID")
        .done("A new node was admitted to the cluster"),
    Event::new("node.demote", "Node demoted to learner", "server")
        .target("node/2")
        .done("{actor} demoted {node} to learner"),
    Event::new("node.promote", "Node promoted to voter", "server")
        .target("node/2")
        .done("{actor} promoted {node} to voter"),
    Event::new("node.register", "Node registered", "server")
        .target("node/2")
        .done("{actor} registered {node}"),
    Event::new("node.remove", "Node removed", "server")
        .target("node/2")
        .done("{actor} removed {node}"),
    Event::new("openid-base.set", "Cluster URL set", "globe")
        .target("https://id.example.com")
        .done("{actor} set the cluster’s URL to {target} | {actor} removed the cluster’s URL")
        .changes(),
    Event::new("operator.order", "Cluster operation requested", "user")
        .target("remove node/2")
        .done("{actor} asked to {order}"),
    Event::new("operator.remove", "Operator rights revoked", "user")
        .target("user/ID")
        .done("{actor} revoked the operator rights of {user}")
        .changes(),
    Event::new("operator.set", "Operator rights granted", "user")
        .target("user/ID may operate")
        .done("{actor} allowed {user} to {value} the cluster")
        .changes(),
    Event::new("realm-issuer.add", "Realm issuer added", "globe")
        .target("https://sso.example.com/realms/demo to the account 123456789012")
        .done("{actor} added the realm issuer {target}"),
    Event::new("realm-issuer.remove", "Realm issuer removed", "globe")
        .target("123456789012")
        .done("{actor} removed the realm issuer of the account {target}"),
    Event::new("config.apply", "Configuration applied", "branch")
        .target("NAME")
        .done("{actor} applied the configuration {target}"),
    Event::new("read-lease.update", "Read leases changed", "cluster")
        .target("1000 ms")
        .done("{actor} set read leases to {target}")
        .changes(),
    Event::new("sign-up.update", "Sign-up settings changed", "settings")
        .target("accounts closed, key accounts closed")
        .done("{actor} changed sign-up: {target}")
        .changes(),
    Event::new("tenant-token.create", "Tenant creation token created", "key")
        .target("signup-service (ID)")
        .done("{actor} created the tenant creation token {target}"),
    Event::new("tenant-token.revoke", "Tenant creation token revoked", "key")
        .target("signup-service (ID)")
        .done("{actor} revoked the tenant creation token {target}"),
    Event::new("tenant-token.set-quota", "Quota of a tenant creation token set", "key")
        .target("ID to 100")
        .done("{actor} set the quota of the tenant creation token {target}"),
    Event::new("tenant-token.use", "Tenant creation token used", "key")
        .target("123456789012 with the token signup-service (ID)")
        .done("A program created the account {target}"),
];
