const { Writable } = require('node:stream')

const sink = new Writable({ highWaterMark: 4, write: (_chunk, _encoding, done) => setImmediate(done) })
console.log(sink.write('ab'), sink.write('cd'), sink.writableLength)
sink.on('drain', () => sink.end('e', () => console.log('ended')))
for (const name of ['drain', 'finish', 'close']) sink.on(name, () => console.log(name))
