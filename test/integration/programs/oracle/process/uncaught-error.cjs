process.once('uncaughtException', (error, origin) => console.log(error.message, origin))
process.on('exit', (code) => console.log('exit', code))
setTimeout(() => {
  setTimeout(() => JSON.parse('{'), 1)
  throw new Error('handled')
}, 1)
setTimeout(console.log, 10_000, 'never')
