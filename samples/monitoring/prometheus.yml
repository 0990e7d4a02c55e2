global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # One job per cluster. The rules need a name that starts with "troupe".
  - job_name: troupe
    static_configs:
      - targets: ["127.0.0.1:8101", "127.0.0.1:8102", "127.0.0.1:8103"]
    # With TLS, and a token that has the role `read`:
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    # authorization: {credentials_file: prometheus.token}
