# Rails, with the recipe's lines of config/application.rb.
require 'rails'
require 'action_controller/railtie'
require 'active_support/core_ext/integer/time'
require 'redis-actionpack'

class Shop < Rails::Application
  config.load_defaults Rails::VERSION::STRING.to_f
  config.root = Dir.pwd
  config.eager_load = config.cache_classes = true
  config.secret_key_base = 'keyboard cat'
  config.logger = Logger.new($stderr)
  config.log_level = :error
  instance_eval(File.read('recipe.rb').sub('86_400', ENV.fetch('LIFETIME_S')))

  routes.append do
    get '/login/:user' => 'pages#log_in'
    get '/keep/:value' => 'pages#keep'
    get '/logout' => 'pages#log_out'
    get '/' => 'pages#show'
  end
end

class PagesController < ActionController::Base
  def log_in
    reset_session
    session[:user] = params[:user]
    head :ok
  end

  def keep
    session[:value] = params[:value]
    head :ok
  end

  def log_out
    reset_session
    head :ok
  end

  def show
    render json: { user: session[:user], values: [session[:value]] }
  end
end

run Shop.initialize!
