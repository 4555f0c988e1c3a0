const dns = require('node:dns')
const net = require('node:net')

console.log(['10.0.0.1', '10.0.0.256', '01.2.3.4', '::1', '::ffff:1.2.3.4', '1::2::3', 'api'].map(net.isIP))
dns.lookup('10.1.2.3', async (...results) => {
  console.log(results)
  console.log(await dns.promises.lookup('localhost', { family: 4 }))
  console.log(await require('node:util').promisify(dns.lookup)('::1', { all: true }))
})
