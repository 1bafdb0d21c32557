---
# Files in /etc/svipd, and the variables that they are written from.
svipd_secret_files:
  key: svipd_key
  redis.password: svipd_redis_password
  sentinel.password: svipd_sentinel_password
