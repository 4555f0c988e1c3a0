import { hostname } from 'node:os'
import grpc from '@grpc/grpc-js'

const codecs = {
  requestSerialize: Buffer.from,
  requestDeserialize: String,
  responseSerialize: Buffer.from,
  responseDeserialize: String,
}
const service = {
  name: { path: '/Test/Name', ...codecs },
  echo: { path: '/Test/Echo', requestStream: true, responseStream: true, ...codecs },
}

if (process.argv[2] === 'serve') {
  const server = new grpc.Server()
  server.addService(service, {
    name: (_, respond) => setTimeout(respond, 700, null, hostname()),
    echo: (call) => call.pipe(call),
  })
  const pair = { private_key: Buffer.from('key'), cert_chain: Buffer.from('certificate') }
  server.bindAsync('0.0.0.0:80', grpc.ServerCredentials.createInsecure(), () => {})
  server.bindAsync('0.0.0.0:7000', grpc.ServerCredentials.createSsl(null, [pair]), () => {})
  process.on('SIGTERM', () => setTimeout(() => server.tryShutdown(() => process.exit()), 3000))
} else {
  const Client = grpc.makeGenericClientConstructor(service)
  const echo = new Client('grpc:7000', grpc.credentials.createSsl()).echo()
  // The message is larger than the flow-control window of HTTP/2.
  echo.on('data', ({ length }) => console.log('echo', length)).end('x'.repeat(200_000))
  const client = new Client('grpc:80', grpc.credentials.createInsecure())
  setInterval(() => client.name('who', (error, name) => console.log(error?.message ?? name)), 500)
}
