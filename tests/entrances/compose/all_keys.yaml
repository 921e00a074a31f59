# Uses each key that Partita honours. After a change:
#     docker compose -f all_keys.yaml --profile '*' config --no-path-resolution --format json
name: shop
services:
  db:
    image: postgres:16
    container_name: database
    hostname: db.example
    user: 999:999
    group_add: [staff]
    working_dir: /tmp
    init: true
    read_only: true
    restart: unless-stopped
    stop_signal: SIGINT
    stop_grace_period: 1m30s
    cap_add: [CHOWN]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits: {nofile: {soft: 100, hard: 200}, memlock: -1}
    environment: {A: 1, UNSET: null, discovery.type: single $$node}
    healthcheck: {test: pg_isready || exit 1, interval: 1.5s, retries: 5, start_period: 1m}
    volumes: [data:/var/lib/data, /anonymous, "./init:/init:ro", {type: tmpfs, target: /t}]
    tmpfs: ["/run:mode=1750,uid=5"]
    secrets: [key, {source: token, target: other, mode: 0400}]
    configs: [settings]
    post_start: [{command: mkdir /made, user: root}]
    extra_hosts: ["mail:10.1.1.1"]
    networks: {back: {aliases: [store], ipv4_address: 172.20.0.5}}
    ports: ["5432:5432"]
  migrate:
    image: shop
    entrypoint: sh -c
    command:
      - |
        echo 'one'
        echo two
    depends_on: {db: {condition: service_healthy}}
    networks: [back]
  web:
    image: shop
    build: {context: web, dockerfile: Other, target: last, args: {A: b c}}
    deploy: {replicas: 2, restart_policy: {condition: on-failure, max_attempts: 3}}
    depends_on: {migrate: {condition: service_completed_successfully}}
    links: ["db:linked"]
    healthcheck: {disable: true}
    stdin_open: true
    networks: [back, front]
  buyer:
    image: client
    profiles: [test]
  mail:
    image: mail
  debug:
    image: debug
    profiles: [debug]
networks: {back: {}, front: {}}
volumes: {data: {}}
secrets: {key: {file: ./key.txt}, token: {environment: TOKEN}}
configs: {settings: {content: "a: 1\nb: 2\n"}}
x-partita:
  client: [buyer]
  spare: [mail]
  param: {SIZE: 5}
  check: set-full
  forbid: ^(Traceback|panic:)
  memory: {db: 1GB}
  env: {buyer: ["SIZE=$${SIZE}"]}
  children: false
