import { readFileSync } from 'node:fs'

const token = readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8')
const get = (path, bearer = token) =>
  fetch(`https://kubernetes.default.svc/api/v1/namespaces/default/${path}`, {
    headers: { authorization: `Bearer ${bearer}` },
  })

console.log((await get('secrets')).status, (await get('configmaps', 'forged')).status)
const { body } = await get('configmaps?watch=1&fieldSelector=metadata.name=report')
for await (const chunk of body)
  for (const line of Buffer.from(chunk).toString().trim().split('\n')) console.log(JSON.parse(line).object.data.term)
