import { expect, test } from 'vitest'
import { emptyFileSystem, type MountedVolume } from '#machines/container/files'
import { readNginxConfiguration } from '#machines/container/images/nginx-configuration'
import { NGINX_ADDRESS_CASES, NGINX_ERROR_CASES, NGINX_PORT_CASES } from '#test/support/nginx-ports'

const read = (mounts: MountedVolume[]) => readNginxConfiguration({ ...emptyFileSystem, mounts }, 80)

test.each(NGINX_PORT_CASES)('the ports of nginx with %s', (_, mounts, ports) => {
  const start = read(mounts)
  expect([start.ports, start.failure]).toEqual([ports, undefined])
})

test.each(NGINX_ADDRESS_CASES)('who can reach nginx with %s', (_, mounts, isReachable) => {
  expect(read(mounts)).toEqual({ ports: [81], localPorts: isReachable ? [] : [81] })
})

test.each(NGINX_ERROR_CASES)('nginx exits with %s', (_, mounts, error) => {
  expect(read(mounts).failure?.log).toBe(`nginx: [emerg] ${error}\n`)
})
