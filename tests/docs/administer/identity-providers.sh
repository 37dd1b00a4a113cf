# shellcheck shell=bash
needs openssl

prepare() {
  local certificate
  sign_in_cli
  certificate=$(openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=idp -keyout idp.key -outform DER 2> /dev/null | base64)
  cat > idp-metadata.xml << XML
<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:example:idp">
  <IDPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
    <KeyDescriptor>
      <KeyInfo xmlns="http://www.w3.org/2000/09/xmldsig#"><X509Data><X509Certificate>$certificate</X509Certificate></X509Data></KeyInfo>
    </KeyDescriptor>
    <SingleSignOnService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect" Location="https://idp.example.com/sso"/>
  </IDPSSODescriptor>
</EntityDescriptor>
XML
}

enforces_sso() { api GET identity-providers/google | jq -e '.exclusive and .enforce_for_domains'; }
after exclusive=true enforces_sso
