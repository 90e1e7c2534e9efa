<?php
require_once __DIR__ . '/ShopTestCase.php';

use Holdfast\Logins\{LoginsException, UserFile};

class TransitionTest extends ShopTestCase
{
    private function read(string $text): array|string
    {
        file_put_contents('users.csv', $text);
        try {
            return UserFile::read('users.csv', ['id'], fn (string $id) => in_array($id, ['1', '2', 'a,b'], true) ? $id : null);
        } catch (LoginsException $error) {
            return $error->getMessage();
        }
    }

    public function testWithoutAccounts(): void
    {
        User::query()->delete();
        $this->artisan('holdfast:transition')->expectsOutputToContain('has not run')->assertFailed();
    }

    public function testFilesAsPeopleSaveThem(): void
    {
        $files = [
            "1\n2",
            "\n 1 \r\r2\r",
            "\xEF\xBB\xBF\"ID\"\r\n\"1\"\r\n\"2\"\r\n",
            "name,id\n\"Lee, \"\"Ann\"\"\nJr.\",1\nBob,2\n,\n",
            "id;name\n1;Lee, Ann\n2;Bob\n",
            "id\tname\n1\tAnn\n2\tBob\n",
            "+----+------+\n| id | name |\n+----+------+\n|  1 | Ann  |\n|  2 | Bob  |\n+----+------+\n2 rows in set (0.00 sec)\n",
            "+---+\n| 1 |\n| 2 |\n+---+\n",
            " name | id \n------+----\n      |  1\n Bob  |  2\n(2 rows)\n\n",
            " number \n--------\n 1\n 2\n(2 rows)\n",
        ];
        foreach ($files as $text) $this->assertSame(['1', '2'], $this->read($text), $text);
        $this->assertSame(['1', 'a,b'], $this->read("1\na,b\n"));
    }

    public function testFilesAreRefusedByCause(): void
    {
        $files = [
            "id,name\n1,\"Ann\nLee\"\n7,Cy\n\n,Di\n" => 'no account on line 4, 6,',
            "1,Ann\n2,Bob\n" => 'line 1 of users.csv has several columns',
            "\xFF\xFE1\0\n\0" => 'not UTF-8',
            "id\n" => 'names no account, so',
            '' => 'names no account, so',
        ];
        foreach ($files as $text => $cause) $this->assertStringContainsString($cause, $this->read($text));
    }

    public function testRefusedFileWritesNothing(): void
    {
        $this->requireServer();
        User::open(2, 'bob');
        file_put_contents('users.csv', "id\n" . str_repeat("1\n", 150) . "1st\n");
        $this->artisan('holdfast:transition --ids=users.csv')->expectsOutputToContain('line 152')->assertFailed();
        file_put_contents('users.csv', "\"id\",\"name\"\r\n\"2\",\"bob\"\r\n");
        $this->artisan('holdfast:transition --ids=users.csv')->assertSuccessful();
        $this->assertSame([0, 1], array_map(Holdfast\Laravel\Logins::endAll(...), [1, 2]));
    }
}
