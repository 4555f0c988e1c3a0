// Charges once, and then records that it has. Unless KEY is set, a crash between the two steps charges twice.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'

if (process.env.ROLE === 'payments') {
  const keys = new Set()
  createServer(({ headers }, response) => {
    if (!keys.has(headers.key)) console.log('charged')
    keys.add(headers.key)
    response.end()
  }).listen(80)
} else {
  if (!existsSync('/data/paid')) {
    await fetch('http://payments/charges', { method: 'POST', headers: { key: process.env.KEY || Math.random() } })
    writeFileSync('/data/paid', '')
  }
  const token = readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8')
  await fetch('https://kubernetes.default.svc/api/v1/namespaces/default/configmaps/report', {
    method: 'PATCH',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/merge-patch+json' },
    body: '{"data":{"term":"paid"}}',
  })
}
