import { call, serve } from './http.mjs'

serve(async (_, order) => {
  // The bug: an attempt that seems to have failed may have charged the customer.
  const headers = process.env.REPAIRED ? { 'idempotency-key': order } : {}
  for (let attempt = 1; attempt <= 3; attempt++) {
    try {
      await call('POST', 'http://payments', order, headers)
      return { status: 201 }
    } catch (error) {
      console.error(`${order}, attempt ${attempt}: ${error.message}`)
    }
  }
  return { status: 503 }
})
