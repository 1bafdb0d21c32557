<?php
// SPDX-License-Identifier: BSD-2-Clause
// See test_libraries.py. It calls connect() again after an exception, except in the role "writer-connecting-once".
// While its working directory has a file named "hold", it prints "held" instead of making a call.
[, $address, $role, $source] = $argv;
$client = new Redis();
$connected = false;
for ($i = 0; $i < 3000; $i++) {
    try {
        if (!$connected) {
            $connected = $client->connect($address);
            foreach (eval("return [$source];") as $option => $value)
                $client->setOption($option, $value);
        }
        if (file_exists("hold"))
            echo "held\n";
        elseif ($role != "subscriber")
            echo "ok " . $client->incr("phpredis") . "\n";
        else
            $client->subscribe(["phpredis"], function () {});
    } catch (RedisException $error) {
        echo "error ", $error->getMessage(), "\n";
        if ($role != "writer-connecting-once")
            $connected = false;
    }
    usleep(100000);
}
