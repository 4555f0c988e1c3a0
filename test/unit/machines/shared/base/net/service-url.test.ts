import { expect, test } from 'vitest'
import { parseServiceUrl } from '#base/net/service-url'

test.each([
  ['http://API', 'api', 80, '/'],
  ['HTTP://me:secret@api:8080/users/@me?token=secret#top', 'api', 8080, '/users/@me'],
  ['https://api/users/@me', 'api', 443, undefined],
  [' db:5432\n', 'db', 5432, undefined],
  ['[::1]:1', '[::1]', 1, undefined],
  ['tcp://db.shop.svc:65535', 'db.shop.svc', 65_535, undefined],
  ['postgresql+asyncpg://me:12/3#4@5?@db/shop?user=a@b', 'db', 5432, undefined],
  ['redis://:secret@cache/0,1', 'cache', 6379, undefined],
  ['amqp://queue', 'queue', 5672, undefined],
  ['jdbc:mysql://db/shop', 'db', 3306, undefined],
  ['jdbc:sqlserver://db;password=a@b', 'db', 1433, undefined],
  ['me:secret@tcp(db:3306)/shop', 'db', 3306, undefined],
  ['dns:///cart:7070', 'cart', 7070, undefined],
  ['proxy:3128/http://api', 'proxy', 3128, undefined],
])('%j is %s:%i', (url, host, port, path) => {
  expect(parseServiceUrl(url)).toEqual({ host, port, path })
})

test.each([
  ['api', 'has no port'],
  ['constructor://api', 'has no port'],
  ['db:0', 'outside the range'],
  ['db:65536', 'outside the range'],
  ['mongodb://db-0:27017,db-1:27017/shop', 'several hosts'],
  ['redis://:6379', 'neither'],
  ['host=db password=secret', 'neither'],
  ['', 'neither'],
])('%j is refused: %s', (url, problem) => {
  expect(parseServiceUrl(url)).toEqual({ problem: expect.stringContaining(problem) })
})
