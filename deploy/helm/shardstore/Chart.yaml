apiVersion: v2
name: shardstore
description: A replicated key-value store for Redis clients that balances and sizes itself from forecasts.
type: application
version: 1.6.0
appVersion: 1.6.0
