import { setTimeout } from 'node:timers/promises'
import CircuitBreaker from 'opossum'

const charge = async (isSlow) => (isSlow ? setTimeout(500) : 'paid')
const breaker = new CircuitBreaker(charge, { timeout: 20, resetTimeout: 50 }).fallback(() => 'later')
for (const name of ['timeout', 'open', 'reject', 'halfOpen', 'close']) breaker.on(name, () => console.log(name))
console.log(await breaker.fire(true), await breaker.fire(false))
await setTimeout(100)
console.log(await breaker.fire(false))
