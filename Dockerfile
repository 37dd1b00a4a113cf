# One static binary, its licenses, CA certificates and empty directories for data. scripts/image.sh puts them beside this file and
# builds it; nothing is pulled. To build everything inside Docker instead: Dockerfile.build, which ends in the same lines.
FROM scratch
COPY conclave /conclave
COPY licenses /licenses
COPY etc /etc
# /var/lib/conclave and its `data`. A named volume at either gets its owner and mode, with which group 0 may write: OpenShift
# runs arbitrary users in that group. COPY keeps the modes only of what is inside its source.
COPY --chown=10001:0 lib /var/lib
# The key file is beside the data, or inside it if only that is a volume.
ENV CONCLAVE_DATA_DIR=/var/lib/conclave/data \
    CONCLAVE_HTTP_LISTEN=0.0.0.0:8080 \
    CONCLAVE_PEER_LISTEN=0.0.0.0:9080 \
    IN_CONCLAVE_IMAGE=1 \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/
USER 10001:10001
EXPOSE 8080 9080
HEALTHCHECK --interval=10s --timeout=5s --retries=3 --start-period=30s CMD ["/conclave", "health"]
ENTRYPOINT ["/conclave"]
CMD ["start"]
