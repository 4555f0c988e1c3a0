// Stands in for a database that holds one number. A PUT with If-Match is a compare-and-swap.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'

const FILE = '/data/value'
let value = existsSync(FILE) ? readFileSync(FILE, 'utf8') : '0'

createServer((request, response) => {
  const { 'if-match': expected = value } = request.headers
  if (expected !== value) response.statusCode = 412
  else if (request.method === 'PUT') {
    value = request.url.slice(1)
    writeFileSync(FILE, value, { flush: true })
  }
  response.end(value)
}).listen(8080)
