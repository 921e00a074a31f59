# The shop as a team would ship it. BUG=no-key, or the name of another cluster file, plants that bug.
x-service: &service
  build: {context: ., target: shop}
  environment:
    BUG: ${BUG:-}
  depends_on: [redis]

services:
  orders:
    <<: *service
    command: -m flask --app orders run --host 0.0.0.0 --port 8000
    volumes: [orders:/data]
  payments:
    <<: *service
    command: -m flask --app payments run --host 0.0.0.0 --port 8000
    volumes: [payments:/data]
  worker:
    <<: *service
    command: -m worker
  redis:
    build: {context: ., target: redis}
    volumes: [redis:/var/lib/redis]

volumes:
  orders:
  payments:
  redis:
