# The clients of shop.cluster. Without Partita, this runs them once:
#     docker compose -f compose.yaml -f compose.partita.yaml run audit
x-client: &client
  build: {context: ., target: shop}
  profiles: [test]
  depends_on: [orders, payments, worker]

services:
  alice:
    <<: *client
    command: -m client buy alice
  bob:
    <<: *client
    command: -m client buy bob
  prices:
    <<: *client
    command: -m client prices
  audit:
    <<: *client
    command: -m client audit
    depends_on:
      alice: {condition: service_completed_successfully}
      bob: {condition: service_completed_successfully}
      prices: {condition: service_completed_successfully}

x-partita:
  client: [alice, bob, prices]
  final: [audit]
  check: register
