const { PassThrough } = require('node:stream')
const { TLSSocket } = require('node:tls')

// got 14 does this while it loads.
console.log(new TLSSocket(new PassThrough())._handle._parentWrap.constructor.name)
const socket = new TLSSocket()
console.log(socket instanceof TLSSocket, socket.encrypted)
socket.destroy().on('close', () => console.log('TLS closed'))
require('node:dgram').createSocket('udp4').unref().close(() => console.log('UDP closed'))
console.log(new (require('node:child_process').ChildProcess)().exitCode)
console.log(new BroadcastChannel('idle').unref().name)
console.log(require('node:trace_events').createTracing({ categories: ['node'] }).enabled)
