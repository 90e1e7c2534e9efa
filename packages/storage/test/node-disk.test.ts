// Tier: short
/** The real disk on systems that differ from this one. */
import assert from 'node:assert/strict';
import { FreeSpace, type SpacePorts } from '../src/disk/free-space.ts';
import { type DiskSystem, NodeDisk } from '../src/disk/node-disk.ts';

function refused(code: string): Error {
  return Object.assign(new Error(`${code}: operation not permitted`), { code });
}

/** A share of Docker Desktop: 1 MiB is best read at once, blocks have 4 KiB. */
const share = { type: 0x65_73_55_46, bsize: 1_048_576, blocks: 120_699_413, bavail: 16_384 };
const df = `Filesystem 1024-blocks Used Available Capacity Mounted on
/run/host mark/private 482797652 482732116 65536 100% /data with space
`;

describe('the real disk', () => {
  describe('on Docker Desktop and Windows', () => {
    async function freeBytes(ports: Partial<SpacePorts>): Promise<number> {
      const space = new FreeSpace({ statfs: async () => share, df: async () => df, ...ports });
      const disk = new NodeDisk({ space });
      await disk.space('/data');
      return (await disk.space('/data')).freeBytes;
    }

    it("reports 64 MiB free on Docker Desktop's share correctly, through Node.js or else df", async () => {
      let dfCalls = 0;
      const counting = async () => {
        dfCalls += 1;
        return df;
      };
      assert.equal(await freeBytes({ df: counting }), 64 * 1_048_576);
      assert.equal(dfCalls, 1, 'df is asked once for a directory');
      const refusing = () => Promise.reject(refused('ENOENT'));
      assert.equal(await freeBytes({ statfs: async () => ({ ...share, frsize: 4_096 }), df: refusing }), 67_108_864);
    });

    it('trusts the large block size of other file systems, and where df is missing', async () => {
      const refusing = () => Promise.reject(refused('ENOENT'));
      assert.equal(await freeBytes({ df: refusing }), 16_384 * 1_048_576);
      const network = { ...share, type: 0x69_69 };
      assert.equal(await freeBytes({ statfs: async () => network, df: refusing }), 16_384 * 1_048_576);
    });

    for (const code of ['EPERM', 'EISDIR', 'EACCES']) {
      it(`accepts a write although Windows refuses to sync a directory (${code})`, async () => {
        const refuse = () => Promise.reject(refused(code));
        const systems: Partial<DiskSystem>[] = [
          { openDirectory: refuse },
          { openDirectory: async () => ({ sync: refuse, close: async () => {} }) },
        ];
        for (const system of systems) {
          await new NodeDisk({ ...system, platform: 'win32' }).syncDirectory('C:\\data');
          await assert.rejects(new NodeDisk({ ...system, platform: 'linux' }).syncDirectory('/data'), { code });
        }
        const broken = () => Promise.reject(refused('EIO'));
        await assert.rejects(new NodeDisk({ openDirectory: broken, platform: 'win32' }).syncDirectory('C:\\data'), {
          code: 'EIO',
        });
      });
    }

    it('syncs a directory as soon as a file descriptor is free', async () => {
      const codes = ['EMFILE', 'ENFILE'];
      let syncs = 0;
      const openDirectory = async () => {
        const code = codes.shift();
        if (code !== undefined) throw refused(code);
        return { sync: async () => void syncs++, close: async () => {} };
      };
      await new NodeDisk({ openDirectory }).syncDirectory('/data');
      assert.equal(syncs, 1);
    });

    it('retries a rename while a virus scanner on Windows holds the file open', async () => {
      let attempts = 0;
      const rename = async () => {
        attempts += 1;
        if (attempts < 3) throw refused('EPERM');
      };
      await new NodeDisk({ rename, platform: 'win32' }).rename('node.json.new', 'node.json');
      assert.equal(attempts, 3);
      attempts = 0;
      await assert.rejects(new NodeDisk({ rename, platform: 'linux' }).rename('a', 'b'), { code: 'EPERM' });
    });
  });
});
