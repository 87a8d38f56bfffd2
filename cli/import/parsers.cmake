# The sources of this directory that belong to greyctl_parsers.
set(import_parsers import/file_type.cc import/json_records.cc import/json_stream.cc import/resp_reader.cc
                   import/utf16.cc)
