#include "doctor/bundle.h"

#include <boost/json.hpp>
#include <sstream>

#include "doctor/redaction.h"
#include "doctor/report.h"
#include "json_view.h"
#include "version.h"

namespace greyctl::doctor {
namespace {

std::string or_unknown(const std::string& text) {
  return text.empty() ? "unknown" : text;
}

std::string bundle_readme(const Documents& documents) {
  std::ostringstream out;
  out << "Grey support bundle, written by greyctl doctor\n\n"
      << "Cluster id: " << or_unknown(field(documents.status.body, "cluster_id")) << '\n'
      << "As of: " << or_unknown(time_field(documents.status.body, "as_of_ms")) << "\n\n"
      << "Versions\n  greyctl: " << kVersion << '\n';
  for (const boost::json::value& node : list_at(documents.members.body, "members")) {
    out << "  " << field(node, "id") << ": " << or_unknown(field(node, "version")) << '\n';
  }
  out << "\nFiles\n  findings.txt, findings.json: the results of the checks\n";
  for (const DocumentSource& source : kDocumentSources) {
    const std::string& error = (documents.*source.document).error;
    out << "  " << source.name
        << ".json: " << (error.empty() ? "GET " + source.path() : "missing: " + error) << '\n';
  }
  out << "\nThe bundle has no keys, values, tokens, private keys, access rules, audit entries or\n"
         "logs, and no quota prefixes or client identities. It does have node ids, host names,\n"
         "addresses, file paths, certificate subjects and configuration values.\n";
  return out.str();
}

}  // namespace

ArchiveFiles bundle_files(const Documents& documents, BackupAgeLimit max_backup_age) {
  const Documents safe = redacted(documents);
  const Report report(safe, max_backup_age, "");
  std::ostringstream findings;
  report.print(findings, false);
  ArchiveFiles files = {{"README.txt", bundle_readme(safe)},
                        {"findings.txt", findings.str()},
                        {"findings.json", boost::json::serialize(report.json()) + "\n"}};
  for (const DocumentSource& source : kDocumentSources) {
    const Document& document = safe.*source.document;
    if (!document.error.empty()) continue;
    files[std::string(source.name) + ".json"] = boost::json::serialize(document.body) + "\n";
  }
  return files;
}

}  // namespace greyctl::doctor
