import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import net from 'node:net'
import { WebSocket } from 'ws'

const INGRESS = 'ingress-nginx-controller.ingress-nginx'

const logEnd = (name, stream) =>
  stream.on('error', ({ code }) => console.log(name, code)).on('end', () => console.log(name, 'end'))

function connect(name) {
  const socket = logEnd(name, net.connect(7000, 'server')).resume()
  socket.write(name)
  return socket
}

function get(name, url, options) {
  const client = url.startsWith('https') ? https : http
  const request = client.get(url, options, (response) => response.resume().on('end', () => console.log(name, 'end')))
  logEnd(name, request)
}

const cases = {
  sockets() {
    connect('idle')
    connect('watched')
    connect('probing').setKeepAlive(true, 30_000)
    const writer = connect('writing').setKeepAlive(true, 30_000)
    let unanswered = 'writing'.length
    writer.on('data', ({ length }) => (unanswered -= length))
    setInterval(() => writer.writable && writer.write('x') && unanswered++, 20_000)
    process.on('SIGHUP', () => console.log('unanswered', unanswered))
  },
  connectOnSignal() {
    const first = connect('idle')
    process.on('SIGHUP', () => {
      const startMs = Date.now()
      const log = (outcome) => console.log(outcome, Math.round((Date.now() - startMs) / 1000))
      net.connect(7000, first.remoteAddress, () => log('connected')).on('error', () => log('failed'))
    })
  },
  watches() {
    const headers = { authorization: `Bearer ${readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token')}` }
    const url = 'https://kubernetes.default.svc/api/v1/namespaces/default/configmaps?watch=true'
    // The default agent sends keep-alive probes.
    get('probing', `${url}&timeoutSeconds=600`, { headers })
    get('idle', url, { headers, agent: false })
  },
  polls() {
    get('probing', `http://${INGRESS}/poll`, {})
    get('idle', `http://${INGRESS}/poll`, { agent: false })
  },
  webSockets() {
    for (const name of ['quiet', 'busy']) {
      const socket = new WebSocket(`ws://${INGRESS}/${name}`)
      socket.on('message', (data) => console.log(name, data.toString('hex')))
      socket.on('close', (code) => console.log(name, code))
      if (name === 'busy') setInterval(() => socket.send('a'), 40_000)
    }
  },
  async binary() {
    const url = `http://${INGRESS}/gzip`
    for (let i = 0; i < 3; i++) console.log(await (await fetch(url)).text())
    setTimeout(() => fetch(url, { method: 'POST', body: Buffer.of(0xff) }), 10_000)
  },
  events() {
    const read = async (name) => {
      const { body } = await fetch(`http://${INGRESS}/${name}`)
      for await (const text of body.pipeThrough(new TextDecoderStream())) console.log(name, text.trim())
      console.log(name, 'end')
    }
    for (const name of ['finite', 'endless', 'stalled']) read(name).catch(({ message }) => console.log(name, message))
  },
}
cases[process.argv[2]]()
