import { collectDefaultMetrics, Histogram, register } from 'prom-client'

collectDefaultMetrics()
new Histogram({ name: 'request_seconds', help: 'Latency.', buckets: [60] }).startTimer()()
console.log((await register.metrics()).match(/^(# TYPE (nodejs|process_cpu)|request_seconds_bucket).*/gm))
