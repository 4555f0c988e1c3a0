import { expect, test } from 'vitest'
import { emptyFileSystem } from '#machines/container/files'
import { findNginxPorts } from '#machines/container/images/nginx-configuration'
import { NGINX_PORT_CASES } from '#test/support/nginx-ports'

test.each(NGINX_PORT_CASES)('the ports of nginx with %s', (_, mounts, ports) => {
  expect(findNginxPorts({ ...emptyFileSystem, mounts }, 80)).toEqual(ports)
})
