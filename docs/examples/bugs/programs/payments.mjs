// A stand-in for a payment provider. It ignores a payment whose idempotency key it has seen.
import { randomUUID } from 'node:crypto'
import { load, save } from './disk.mjs'
import { serve } from './http.mjs'

const payments = load({})

serve(({ method, headers }, reference) => {
  if (method === 'GET') return { body: JSON.stringify(Object.values(payments)) }
  payments[headers['idempotency-key'] ?? randomUUID()] ??= reference
  save(payments)
  return { status: 201 }
})
