// A circuit breaker: three failures in a row open it, and ten seconds later one request may try again.
import { call, serve } from './http.mjs'

let failures = 0
let retryAt = 0
let isProbing = false

serve(async () => {
  const isProbe = failures >= 3
  if (isProbe && (isProbing || performance.now() < retryAt)) return { status: 503 }
  if (isProbe) isProbing = true
  try {
    const { body } = await call('GET', 'http://store/catalog')
    failures = 0
    if (isProbe) isProbing = false
    return { body }
  } catch (error) {
    failures++
    retryAt = performance.now() + 10_000
    // The bug: a probe that fails never gives back its permit.
    if (isProbe && process.env.REPAIRED) isProbing = false
    throw error
  }
})
