import { stat } from 'node:fs/promises'
import express from 'express'
import multer from 'multer'
import { printResponse, serve } from '../support/http.mjs'

const upload = multer({ dest: `${process.env.DATA}/uploads` })
const app = express().post('/', upload.single('photo'), async ({ file }, response) =>
  response.json([file.originalname, (await stat(file.path)).size]),
)
const server = await serve(app)
const body = new FormData()
body.set('photo', new Blob([Buffer.alloc(200_000, 0xfe)]), 'tea.png')
await printResponse('/', { method: 'POST', body })
server.close()
