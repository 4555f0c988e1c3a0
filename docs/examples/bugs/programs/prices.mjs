// Serves a copy of the price, which it refreshes in the background.
import { get } from 'node:http'
import { text } from 'node:stream/consumers'
import { repeat, serve } from './http.mjs'

let price = ''

serve(() => ({ body: price }))

repeat(5_000, async () => {
  // The bug: one request without an answer holds up all later refreshes.
  const signal = process.env.REPAIRED ? AbortSignal.timeout(2_000) : undefined
  const response = await new Promise((resolve, reject) => {
    get('http://store/price', { agent: false, signal }, resolve).on('error', reject)
  })
  const body = await text(response)
  if (response.statusCode !== 200) throw new Error(`the store responded with ${response.statusCode}`)
  price = body
})
