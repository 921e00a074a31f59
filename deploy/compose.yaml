# Three nodes of the stock application kv, which find each other by DNS:
#
#     export KV_SECRET=$(head -c 24 /dev/urandom | base64)
#     deploy/image && docker compose -f deploy/compose.yaml up -d
#     docker compose -f deploy/compose.yaml exec kv-0 \
#         partita ask --secret-file /run/secrets/kv kv-0:9000 write x 1
x-node: &node
  image: partita
  command:
    - node
    - --app=kv
    - --listen=0.0.0.0:9000
    - --discover=dns:a:kv:9000/interval=5s
    - --metrics=0.0.0.0:9100
    - --data=/data
    - --drain=25s
    - --secret-file=/run/secrets/kv
    - nodes=kv-0,kv-1,kv-2
  secrets:
    - {source: kv, uid: "65534", mode: 0400} # the image runs as nobody
  networks:
    default:
      aliases: [kv]
  restart: on-failure
  stop_grace_period: 30s
  healthcheck:
    # asks this node alone
    test: [CMD, partita, members, --secret-file=/run/secrets/kv, --timeout=2s, "127.0.0.1:9000"]
    interval: 10s

services:
  kv-0: {<<: *node, hostname: kv-0, volumes: ["kv-0:/data"]}
  kv-1: {<<: *node, hostname: kv-1, volumes: ["kv-1:/data"]}
  kv-2: {<<: *node, hostname: kv-2, volumes: ["kv-2:/data"]}

secrets:
  kv: {environment: KV_SECRET}

volumes: {kv-0: {}, kv-1: {}, kv-2: {}}
