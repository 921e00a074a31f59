# After a crash of a package manager, the file that it edits must be the old or the new one.
set -e
case $2 in
cargo)
    edit='cargo remove --offline other' name=Cargo.toml
    text='package.name = "a"\nlib.path = "a.rs"\n[dependencies]\nother = "1"\n'
    ;;
go) edit='go mod edit -require example.org/b@v1.0.0' name=go.mod text='module example.org/a\n' ;;
npm) edit='npm pkg set version=2.0.0' name=package.json text='{"name": "a"}\n' ;;
pip)
    edit='pip config --user set global.timeout 9' name=pip/pip.conf
    text='[global]\nretries = 1\n'
    ;;
uv)
    edit='uv add --offline --frozen other' name=pyproject.toml
    text='[project]\nname = "a"\nversion = "1"\n'
    ;;
*) echo "name a program of $0" >&2 && exit 2 ;;
esac
export XDG_CONFIG_HOME=. npm_config_update_notifier=false npm_config_logs_max=0
case $1 in
setup)
    mkdir -p "$(dirname "old/$name")"
    printf %b "$text" >"old/$name"
    cp -r old folder
    cp -r old new
    cd new
    $edit
    ;;
work)
    cd folder
    $edit >&2
    ;;
check)
    cmp -s "old/$name" "folder/$name" || cmp "new/$name" "folder/$name"
    ;;
esac
