# shellcheck shell=sh
# Names what a removal leaves behind. It runs after the installed files are gone, so packers.sh
# copies it into the removal scripts of the .deb, the .rpm and the archive.
rmdir /var/lib/grey-home/.cache /var/lib/grey-home 2>/dev/null || true
rmdir /var/lib/grey /var/backups/grey /etc/grey/certs /etc/grey 2>/dev/null || true
if [ -d /var/lib/grey ]; then
  echo "The node's data is still in /var/lib/grey. To delete it: rm -r /var/lib/grey"
fi
if [ -d /var/lib/grey-home ]; then
  echo "The home of the user grey may hold secrets, such as a Vault token. To delete it: rm -r /var/lib/grey-home"
fi
if [ -d /var/backups/grey ]; then
  echo "Backups are still in /var/backups/grey. To delete them: rm -r /var/backups/grey"
fi
if [ -f /etc/grey/backup.env ]; then
  sed -n 's/^REPOSITORY=/The backup repository is kept: /p' /etc/grey/backup.env
fi
if [ -f /var/lib/grey/keyring ] || [ -f /etc/grey/master.key ]; then
  echo "Keep the master key: encrypted data cannot be read without it."
fi
if [ -d /etc/grey ]; then
  echo "These files may hold secrets, such as TLS keys or S3 credentials. To delete them: rm -r /etc/grey"
  find /etc/grey/ ! -type d | sort | sed 's/^/  /'
fi
echo "The user grey is kept, as are any data, keys and backups that you configured elsewhere."
