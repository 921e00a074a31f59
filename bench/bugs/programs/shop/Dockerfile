# The shop's services and its clients, and its Redis.
FROM debian:bookworm-slim AS redis
RUN apt-get update && apt-get install -y --no-install-recommends redis-server
USER redis
WORKDIR /var/lib/redis
EXPOSE 6379
CMD ["redis-server", "--protected-mode", "no", "--appendonly", "yes", "--appendfsync", "always", \
     "--save", ""]

FROM debian:bookworm-slim AS shop
RUN apt-get update && \
    apt-get install -y --no-install-recommends python3-flask python3-redis python3-requests
COPY *.py /shop/
RUN python3 -m compileall -q /shop && useradd shop && install -d -o shop /data
ENV PYTHONPATH=/shop
USER shop
WORKDIR /data
ENTRYPOINT ["python3"]
