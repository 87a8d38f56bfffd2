# greyctl backup with real nodes and a real S3 server, which install-s3-server.sh provides.
grey_add_harness_test(backups_repository_test repository_test.py LABELS cluster)
grey_add_harness_test(backups_s3_test s3_test.py LABELS cluster)
grey_add_harness_test(backups_agent_test agent_test.py LABELS cluster)
grey_add_harness_test(backups_failure_test failure_test.py LABELS cluster)
grey_add_harness_test(backups_takeover_test takeover_test.py LABELS cluster)
grey_add_harness_test(backups_aws_test aws_test.py LABELS cluster)
