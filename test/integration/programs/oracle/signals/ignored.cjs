process.on('SIGTERM', () => console.log('a handler keeps nothing alive'))
process.kill(process.pid, 'SIGWINCH')
try {
  process.kill(process.pid, 'SIGNOPE')
} catch (error) {
  console.log(error.code)
}
setTimeout(console.log, 5, 'alive')
