#include "grey/version.h"
#include "jwt_authenticator.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kOwnsIo,
     .name = "jwt",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "Accepts JSON Web Tokens from Kubernetes or an OpenID Connect provider",
     .kind = "authenticator",
     .provides = {"grey.authenticator/1"},
     .options = {
         {.name = "issuer",
          .type = "text public",
          .documentation = "Required. A token's claim iss must equal it exactly. Without jwks_file "
                           "and jwks_url, the keys are found by OpenID Connect discovery at this "
                           "URL."},
         {.name = "audience",
          .type = "text public",
          .documentation = "Required. A token's claim aud must contain it."},
         {.name = "jwks_file",
          .type = "path public",
          .documentation = "A file with the issuer's public keys, as a JSON Web Key Set. It is "
                           "reread when it changes."},
         {.name = "jwks_url",
          .type = "text",
          .documentation = "The https URL of the issuer's JSON Web Key Set."},
         {.name = "ca_file",
          .type = "path public",
          .documentation = "The CA bundle (PEM) that verifies the issuer's server. Default: the "
                           "system's CAs."},
         {.name = "token_file",
          .type = "path public",
          .documentation = "A file with a bearer token for fetching the keys, as a Kubernetes API "
                           "server requires."},
         {.name = "refresh",
          .type = "duration",
          .default_text = "5m",
          .allowed = "1s..24h",
          .documentation = "How often the keys are fetched from a URL. A token with an unknown key "
                           "also causes a fetch, at most every ten seconds."},
         {.name = "subject_claim",
          .type = "text public",
          .default_text = "sub",
          .documentation = "The claim with the NAME of the identity user:NAME. Choose one that "
                           "users cannot change."},
         {.name = "groups_claim",
          .type = "text public",
          .default_text = "groups",
          .documentation = "The claim with the user's groups, for grants to group:NAME."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new grey::jwt::JwtAuthenticator(host);
}
