process.on('uncaughtException', () => {
  throw new Error('second')
})
process.on('exit', () => console.log('never'))
throw new Error('first')
