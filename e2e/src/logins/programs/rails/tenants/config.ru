require_relative 'mall'
run Mall
