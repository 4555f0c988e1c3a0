const bytes = Buffer.from('naïve!')
for (const encoding of ['utf8', 'latin1', 'ascii', 'ucs2', 'hex', 'base64'])
  console.log(bytes[`${encoding}Slice`](1, 5), bytes[`${encoding}Slice`](3))
