// The only way from a client to documents, actions and backups. Authorizes and audits them.
#ifndef GREY_SERVICE_KV_ADMIN_REQUESTS_H_
#define GREY_SERVICE_KV_ADMIN_REQUESTS_H_

#include "access/client_context.h"
#include "grey/kv_backup.h"

namespace grey::kv {

// As the methods of KvService and KvBackups.
void request_document(ClientContext* client, const char* name, KvDocumentDone* done);
void request_action(ClientContext* client, VerbRequest request, KvDocumentDone* done);
KvBackup* open_backup(ClientContext* client, const BackupRequest& request, KvBackupSink* sink);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_REQUESTS_H_
