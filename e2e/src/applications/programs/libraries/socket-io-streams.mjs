// Socket.IO's Redis Streams adapter. A job is a broadcast, and has run when it reaches a client of the other server.
import { once } from 'node:events';
import { createAdapter } from '@socket.io/redis-streams-adapter';
import Redis from 'ioredis5';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';
import { serveCalls } from './calls.mjs';
import { connection } from './connection.mjs';

const server = new Server({ adapter: createAdapter(new Redis(connection)) });
if (process.argv[2] === 'worker') {
  await once(server.listen(0).httpServer, 'listening');
  const socket = connect(`ws://127.0.0.1:${server.httpServer.address().port}`, { transports: ['websocket'] });
  socket.on('job', (job) => console.log(`ran ${job}`));
  await once(socket, 'connect');
}
serveCalls(async (job) => server.emit('job', job));
