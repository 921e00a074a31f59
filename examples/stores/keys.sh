# After a crash of a change to a file of keys or passwords, the earlier secret must be readable.
set -e
export HOME="$PWD" GNUPGHOME="$PWD/.gnupg"
gpg() { command gpg --batch --quiet --pinentry-mode loopback "$@"; }
keytool() { command keytool -J-XX:-UsePerfData -keystore store.p12 "$@"; }
# A power loss can leave lock files that GnuPG does not remove. They lose no secret.
if [ "$1" = check ]; then rm -f .gnupg/*.lock; fi
case $2-$1 in
gpg-setup)
    # Partita does not control `rdrand`. The condition protects the /etc of a real machine.
    if [ -d /simulated ]; then
        mkdir -p /etc/gcrypt
        echo intel-rdrand >/etc/gcrypt/hwf.deny
    fi
    mkdir -m 700 .gnupg
    echo 's2k-count 65536' >.gnupg/gpg-agent.conf
    gpg --passphrase '' --quick-generate-key a@example.org future-default
    echo secret | gpg --encrypt -r a@example.org >message
    gpgconf --kill gpg-agent
    ;;
gpg-work)
    gpg --passphrase new --change-passphrase a@example.org
    gpgconf --kill gpg-agent
    ;;
gpg-check) gpg --passphrase new --decrypt message | grep -x secret ;;

htpasswd-setup) htpasswd -cb users first secret ;;
htpasswd-work) htpasswd -b users second secret ;;
htpasswd-check) htpasswd -vb users first secret ;;

keytool-setup) keytool -storepass secret -genseckey -keyalg AES -keysize 128 -alias first ;;
keytool-work) keytool -storepass secret -genseckey -keyalg AES -keysize 128 -alias second ;;
keytool-check) keytool -storepass secret -list -alias first ;;

pass-setup)
    sh "$0" setup gpg
    pass init a@example.org
    echo old | pass insert --echo site
    gpgconf --kill gpg-agent
    ;;
pass-work) echo new | pass insert --echo --force site ;;
pass-check) pass show site | grep -x -e old -e new ;;

ssh-keygen-setup) ssh-keygen -q -t ed25519 -N '' -f key ;;
ssh-keygen-work) ssh-keygen -q -p -a 1 -P '' -N new-phrase -f key ;;
ssh-keygen-check) ssh-keygen -y -P new-phrase -f key ;;

*) echo "name a program of $0" >&2 && exit 2 ;;
esac
